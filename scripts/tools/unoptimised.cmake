# The `quickfix` crate always asks for RelWithDebInfo. A test client needs neither, and builds
# several times as fast without them.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O0 -DNDEBUG" CACHE STRING "" FORCE)
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O0 -DNDEBUG" CACHE STRING "" FORCE)

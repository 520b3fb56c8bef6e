# cmake -S . -B build -DCMAKE_PREFIX_PATH=PREFIX && cmake --build build
cmake_minimum_required(VERSION 3.16)
project(portcullis_examples C CXX)
set(CMAKE_C_STANDARD 11)
set(CMAKE_CXX_STANDARD 17)
add_compile_options(-Wall -Wextra -pedantic -Werror)

find_package(portcullis REQUIRED)
link_libraries(portcullis::client)

add_executable(first_trade first_trade.c)
add_executable(take_offer take_offer.cpp)
add_executable(certify certify.c)
add_executable(round_trip round_trip.c)

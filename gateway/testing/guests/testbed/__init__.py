"""What scenarios work with: a guest, a venue in it, and the peers of that venue on the tap."""

# For one step of the venue. Emulation on a busy host is a hundred times slower than hardware.
STEP_TIMEOUT_S = 90

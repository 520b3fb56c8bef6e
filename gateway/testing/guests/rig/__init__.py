"""What scenarios work with: a guest, a venue in it, and the peers of that venue on the tap."""

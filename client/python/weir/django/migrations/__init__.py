"""The migrations of weir.django."""

"""The commands of weir.django."""

"""Earlier states and rollbacks."""

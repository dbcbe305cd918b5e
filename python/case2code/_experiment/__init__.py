"""What ``python -m case2code.recipe --data`` does: it measures what a dataset teaches."""

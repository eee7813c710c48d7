tail -n 1 create.svg

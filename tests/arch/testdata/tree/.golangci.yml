version: "2"

linters:
  default: none
  enable:
    - errcheck
    - unused

"""The core of pyscoped 0.1.3 on Weir: replace scoped. by weir.scoped. in the imports of a program."""

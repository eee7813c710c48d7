# The first example must also run with only the installed wheel.
diff -r -x __pycache__ client/weir venv/lib/python3*/site-packages/weir
ls venv/lib/python3*/site-packages/weir/py.typed
cmp dist/weir-*.whl "$(weir sdk python --wheel)"
PYTHONPATH=client python3 -S -c 'import weir, weir.testing'
rm -r client
venv/bin/python example.py

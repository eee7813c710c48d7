# The restored directory starts, has the object, and is paused until it is resumed.
note=$(weir object list -o name)
kill %1
wait
weir dev --data second --listen 127.0.0.1:8430 --keyring-wrap file:wrap.key > second.log 2>&1 &
weir health wait http://127.0.0.1:8430
export WEIR_SERVER=http://127.0.0.1:8430
weir cluster status
weir object get "$note" -o jsonpath=.data
weir cluster resume > /dev/null
weir cluster status

curl -s 127.0.0.1:8420/metrics | grep '^weir_plugin_runs'

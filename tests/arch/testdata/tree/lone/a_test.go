package lone

import "net/http"

var _ *http.Client = &http.Client{} // want member

package rest

import (
	"net/http"
	"strconv"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/transport/manual"
	"github.com/weir-store/weir/transport/wire"
)

// setDeprecationHeaders announces that a route is deprecated (RFC 9745) and when it will be
// removed (RFC 8594).
func setDeprecationHeaders(h http.Header, d op.Deprecation) {
	if d.Since == 0 {
		return
	}
	h.Set("Deprecation", "@"+strconv.FormatInt(int64(d.Since/state.Second), 10))
	h.Add("Link", "<"+manual.Path+`>; rel="deprecation"`)
	if d.Sunset != 0 {
		h.Set("Sunset", time.UnixMicro(int64(d.Sunset)).UTC().Format(http.TimeFormat))
	}
}

// setLimitHeaders reports the rate limits of a call: all limits as policies, and the state of
// the limit with the least units left. The X-RateLimit headers repeat the latter for older
// clients.
func setLimitHeaders(h http.Header, budgets []op.Budget) {
	if len(budgets) == 0 {
		return
	}
	least := &budgets[0]
	var policies []byte
	for i := range budgets {
		b := &budgets[i]
		if b.Left < least.Left || b.Left == least.Left && b.Reset > least.Reset {
			least = b
		}
		if i > 0 {
			policies = append(policies, ", "...)
		}
		policies = append(policies, '"')
		policies = append(policies, b.Name...)
		policies = append(policies, `";q=`...)
		policies = strconv.AppendInt(policies, b.Limit, 10)
		policies = append(policies, ";w="...)
		policies = strconv.AppendInt(policies, b.Window, 10)
	}
	left, reset := strconv.FormatInt(least.Left, 10), strconv.FormatInt(least.Reset, 10)
	h.Set(wire.HeaderLimitPolicy, string(policies))
	h.Set(wire.HeaderLimit, `"`+least.Name+`";r=`+left+";t="+reset)
	h.Set("X-Ratelimit-Limit", strconv.FormatInt(least.Limit, 10))
	h.Set("X-Ratelimit-Remaining", left)
	h.Set("X-Ratelimit-Reset", strconv.FormatInt(time.Now().Unix()+least.Reset, 10))
}

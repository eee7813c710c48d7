package rest

import (
	"bytes"
	"encoding/json"
	"html/template"
	"mime"
	"net/http"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/manual"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// unsubscribeView is the content of the page for a person who follows the link in an e-mail. The zero value asks for
// confirmation, because mail programs also fetch links that no person has clicked.
type unsubscribeView struct {
	Done    bool
	Topics  []string `json:"topics"`
	Problem string
}

// The form has no action, so the browser posts it to the URL with the token.
var unsubscribePage = template.Must(template.New("unsubscribe").Parse(`{{if .Problem}}<h1>You were not unsubscribed</h1>
<p>Reason: {{.Problem}}.</p>
{{else if .Done}}<h1>You are unsubscribed</h1>
<p>You will receive no more e-mails about {{range $i, $t := .Topics}}{{if $i}}, {{end}}{{if eq $t "*"}}topics without their own setting{{else}}<b>{{$t}}</b>{{end}}{{else}}these topics{{end}}.
You can change this in your notification preferences.</p>
{{else}}<h1>Unsubscribe</h1>
<p>Stop e-mails like the one with this link? Your other notifications, and e-mails about your account, do not change.</p>
<form method="post"><input type="hidden" name="List-Unsubscribe" value="One-Click"><button name="page" value="1">Unsubscribe</button></form>
{{end}}`))

// addUnsubscribePage adds the page of the link for each operation with OneClick.
func (s *server) addUnsubscribePage() {
	for _, o := range s.Catalog.Operations() {
		if !o.OneClick {
			continue
		}
		s.handle("GET "+o.Path, middleware.ClassPublic, handler(func(w http.ResponseWriter, r *http.Request) error {
			return unsubscribeView{}.show(s, w, r, http.StatusOK)
		}))
	}
}

// isOneClick reports whether a request to unsubscribe has one of the forms that RFC 8058 allows.
func isOneClick(r *http.Request) bool {
	name, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && (name == wire.FormType || name == "multipart/form-data")
}

// answerOneClick unsubscribes for a mail program, or for the button of the page. Only the token counts: credentials, other
// parameters and the fields of the form are ignored.
func (e *endpoint) answerOneClick(w http.ResponseWriter, r *http.Request, call *op.Call) error {
	form, f := middleware.ReadText(w, r, e.server.BodyTimeout)
	if f != nil {
		return f
	}
	input, err := op.Marshal(map[string]string{"token": r.URL.Query().Get("token")})
	if err != nil {
		return err
	}
	call.Input, call.RequestID = input, middleware.ExchangeOf(r.Context()).RequestID
	reply, err := e.server.run(w, r, call)
	err = timeoutFault(r.Context(), err, true)
	switch fromPage := bytes.HasSuffix(form, []byte("page=1")); {
	case err != nil && fromPage:
		f := faultOf(e.server.Logger, r, err)
		return unsubscribeView{Problem: f.Detail}.show(e.server, w, r, f.Status())
	case err != nil:
		return err
	case !fromPage:
		return e.reply(w, r, reply)
	}
	view := unsubscribeView{Done: true}
	if err := json.Unmarshal(reply.Output, &view); err != nil {
		return fault.InternalOf(err)
	}
	return view.show(e.server, w, r, http.StatusOK)
}

func (view unsubscribeView) show(s *server, w http.ResponseWriter, r *http.Request, status int) error {
	var b bytes.Buffer
	if err := unsubscribePage.Execute(&b, view); err != nil {
		return err
	}
	html, err := manual.Plain("Unsubscribe", template.HTML(b.String())) // escaped by the template
	if err != nil {
		return err
	}
	w.Header().Set("Content-Security-Policy", manual.Policy)
	w.Header().Set("Referrer-Policy", "strict-origin") // the URL contains the token
	s.write(w, r, status, "text/html; charset=utf-8", html)
	return nil
}

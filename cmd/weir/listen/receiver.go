package listen

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/weir-store/weir/client/webhook"
	"github.com/weir-store/weir/cmd/weir/output"
)

// maxBody is well above the largest message of a store.
const maxBody = 2 << 20

// receiver verifies and prints messages.
type receiver struct {
	secrets []string
	answer  int
	format  output.Format

	mu         sync.Mutex // guards the writers
	out, notes io.Writer
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	status, err := r.receive(w, req)
	if err != nil {
		r.note(fmt.Sprintf("rejected a request with %d: %v", status, err))
		http.Error(w, err.Error(), status)
		return
	}
	w.WriteHeader(status)
}

func (r *receiver) receive(w http.ResponseWriter, req *http.Request) (status int, err error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxBody))
	if err != nil {
		return http.StatusBadRequest, err
	}
	event, err := webhook.Verify(r.secrets, req.Header, body, time.Now())
	if err != nil {
		return http.StatusUnauthorized, err
	}
	if err := r.show(event, cmp.Or(req.Header.Get("Webhook-Attempt"), "1"), body); err != nil {
		return http.StatusInternalServerError, err
	}
	return r.answer, nil
}

func (r *receiver) show(e webhook.Event, attempt string, body []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.format.ForPeople() {
		line := fmt.Sprintf("%s  %s  %s  %s  attempt %s", time.Now().Format(time.TimeOnly), e.ID, e.Type, cmp.Or(e.TargetID, "-"), attempt)
		_, err := fmt.Fprintln(r.out, output.Clean(line))
		return err
	}
	if r.format == output.YAML {
		if _, err := fmt.Fprintln(r.out, "---"); err != nil {
			return err
		}
	}
	return output.Show(r.out, r.format, body)
}

// note prints a line that is not a message.
func (r *receiver) note(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, _ = fmt.Fprintln(r.notes, text) // there is no other place to report to
}

package bucket

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// requestError is the reason why a request failed. Its text never has the message of the service, which may repeat the credentials.
// It wraps no error, so that callers cannot take a broken connection for the end of a file, or a missing token for a missing file.
type requestError struct {
	text string
	// status and code are set if the bucket's service answered. The code is empty if the response had no body.
	status int
	code   string
	// transient is set if the same request may succeed later, but not before retryAfter.
	transient  bool
	retryAfter time.Duration
	// stalled is set if the request made no progress, and unreachable if no connection could be opened.
	stalled, unreachable bool
}

func (e *requestError) Error() string { return e.text }

// errTimeout is the cause of a request whose context has expired.
var errTimeout = &requestError{text: "the service did not answer in time"}

// transientCodes come with statuses that are otherwise permanent, such as 400 and 409.
var transientCodes = []string{
	"SlowDown", "Throttling", "ThrottlingException", "RequestLimitExceeded", "RequestThrottled", "InternalError", "ServiceUnavailable",
	"RequestTimeout", "RequestError", "IncompleteBody", "ClientDisconnect", // the upload arrived in part
	"BadDigest", "XAmzContentSHA256Mismatch", // it was changed on its way
	"ConditionalRequestConflict", "OperationAborted", // another request for the object is in progress
	"IDPCommunicationError", // of the Security Token Service
}

// statusClientClosed is sent by nginx and by Google Cloud Storage.
const statusClientClosed = 499

func isTransientStatus(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, statusClientClosed:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported, http.StatusInsufficientStorage:
		return false
	}
	return status >= http.StatusInternalServerError
}

// fixes has the advice for permanent errors, by code.
var fixes = map[string]string{
	"AccessDenied":                 "check the permissions of the credentials, and the bucket's policy and Object Lock",
	"AuthorizationHeaderMalformed": "check --s3-region",
	"ExpiredToken":                 "renew the temporary credentials",
	"InvalidAccessKeyId":           "check the access key and --s3-endpoint",
	"InvalidObjectState":           "restore the object from its archive storage class",
	"InvalidRegion":                "check --s3-region",
	"NoSuchBucket":                 "create the bucket, or check its name and --s3-endpoint",
	"PermanentRedirect":            "check --s3-region and --s3-endpoint",
	"RequestTimeTooSkewed":         "correct the clock of this machine",
	"SignatureDoesNotMatch":        "check the secret key",
}

// word matches the codes and regions that an error may repeat.
var word = regexp.MustCompile(`^[\w.-]{1,64}$`)

// responseError returns the error for a response of the service.
func responseError(status int, code string) *requestError {
	e := &requestError{text: fmt.Sprintf("the service answered with status %d", status), status: status}
	if word.MatchString(code) {
		e.code = code
		e.text += ", " + code
	}
	if fix := fixes[code]; fix != "" {
		e.text += "; " + fix
	}
	e.transient = isTransientStatus(status) || slices.Contains(transientCodes, code)
	return e
}

// errInvalidResponse is the cause of a successful response that is not one of S3, such as a page of a proxy.
var errInvalidResponse = &requestError{text: "the response is not valid for S3; check --s3-endpoint", transient: true}

// classify converts an error of the S3 library.
func classify(err error) *requestError {
	if e, ok := errors.AsType[*requestError](err); ok {
		return e
	}
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return classifyResponse(response)
	}
	if response, ok := errors.AsType[credentials.ErrorResponse](err); ok {
		code := cmp.Or(word.FindString(response.STSError.Code), "an error")
		return &requestError{text: "the Security Token Service answered with " + code, transient: slices.Contains(transientCodes, code)}
	}
	if _, ok := errors.AsType[*xml.SyntaxError](err); ok || errors.Is(err, io.EOF) {
		return errInvalidResponse
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}
	return &requestError{text: err.Error()}
}

func classifyResponse(response minio.ErrorResponse) *requestError {
	switch {
	case response.StatusCode == 0: // the library could not parse a successful response
		return errInvalidResponse
	case response.Code == minio.InvalidBucketName:
		return &requestError{text: "the name of the bucket is not valid"}
	case response.XMLName.Local == "": // the library has guessed the code from the status
		response.Code = ""
	}
	e := responseError(response.StatusCode, response.Code)
	if isWrongRegion(e) && word.MatchString(response.Region) {
		e.text += " (the bucket is in " + response.Region + ")"
	}
	return e
}

func isWrongRegion(e *requestError) bool {
	return e.code == minio.AuthorizationHeaderMalformed || e.code == minio.InvalidRegion || e.status == http.StatusMovedPermanently
}

// responseOf returns the status and the code with which the service rejected a request; zero values for other errors.
func responseOf(err error) (status int, code string) {
	if e, ok := errors.AsType[*requestError](err); ok {
		return e.status, e.code
	}
	return 0, ""
}

// credentialsError converts an error of the Security Token Service or of a metadata service. Its status is not the bucket's.
func credentialsError(err error) *requestError {
	e := *classify(err)
	e.text, e.status, e.code = "failed to get credentials: "+e.text, 0, ""
	// If the token of the metadata service takes more than a second, the library continues without one, and is rejected.
	e.transient = e.transient || err.Error() == "401 Unauthorized"
	return &e
}

package main

// requirement is a requirement that acceptance tests cover.
type requirement struct {
	id, text string
	// blockedBy is the missing feature without which there can be no test; empty if there is
	// none.
	blockedBy string
}

// requirements are all requirements in order.
var requirements = []requirement{
	{"A1-01", "register, verify the e-mail address, log in, get the own user", ""},
	{"A1-02", "weak and leaked passwords are rejected with a reason", ""},
	{"A1-03", "failed logins lock an account for a time that grows with each failure", ""},
	{"A1-04", "administration requires a permission; revoking a role takes effect with the next call", ""},
	{"A1-05", "sessions are listed and revoked, immediately on every node", ""},
	{"A1-06", "API keys are created, used, rotated and revoked", ""},
	{"A1-07", "multi-factor authentication is set up, required, recovered and removed", ""},
	{"A2-01", "a call above a rate limit returns 429 and Retry-After", ""},
	{"A2-02", "routes and tenants have separate rate limits", ""},
	{"A2-03", "a rate limit is reset at the end of its time window, not before", ""},
	{"A2-04", "a handler that exceeds its time limit returns 504", ""},
	{"A2-05", "a request body that arrives too slowly returns 408", ""},
	{"A2-06", "a call to an external service that exceeds its time limit returns 504", ""},
	{"A3-01", "a call that is repeated with the same idempotency key is applied once, on any node", ""},
	{"A3-02", "the same idempotency key with a different call returns 409", ""},
	{"A3-03", "of several concurrent writes to one version, exactly one succeeds", ""},
	{"A4-01", "a job is enqueued, claimed by a worker and completed", ""},
	{"A4-02", "a failed job is retried later, and finally moved to the dead-letter queue", ""},
	{"A4-03", "schedules run exactly once each time, also if the leader fails", ""},
	{"A5-01", "a change is delivered to a webhook with a signature", ""},
	{"A5-02", "a delivery is retried until it succeeds, and not afterwards", ""},
	{"A5-03", "during rotation, signatures verify with the old and the new secret", ""},
	{"A6-01", "created objects belong to the caller's tenant, and lists contain only its objects", ""},
	{"A6-02", "objects of other tenants return not found", ""},
	{"A6-03", "quotas are enforced exactly per tenant, across all nodes", ""},
	{"A7-01", "deleted objects are hidden and can be restored", ""},
	{"A7-02", "erasing a user leaves only the steps of the erasure in the audit trail", ""},
	{"A7-03", "retention first hides old objects and removes them later", ""},
	{"A7-04", "backups are verified, and a damaged backup is reported", ""},
	{"A8-01", "every node exports metrics of requests and of the store", ""},
	{"A8-02", "maintenance mode rejects changes on all nodes immediately; circuit breakers open and close", ""},
	{"A8-03", "without a quorum, nodes are alive but not ready and reject calls; with a quorum they serve again", ""},
	{"A9-01", "the OpenAPI document is valid and complete, and its examples match their schemas", ""},
	{"A9-02", "all responses and problems match the document", ""},
	{"A9-03", "the document passes the linter and lists exactly the served routes", ""},
	{"A10-01", "the store is migrated, rejects a downgrade with a reason, and is seeded once", ""},
	{"A10-02", "a worker on the command line processes jobs and exits", ""},
	{"A10-03", "generated clients can be imported and tested without a network", ""},
	{"A22-01", "a file is uploaded and downloaded with the local backend", ""},
	{"A22-02", "a file is uploaded and downloaded with S3", ""},
	{"A22-03", "the backend of files is reported, with the reason for its choice", ""},
	{"A22-04", "a deleted file is not found", ""},
	{"A22-05", "files have metadata, and are listed by prefix", ""},
}

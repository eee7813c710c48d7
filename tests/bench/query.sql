-- Under row-level security, an index serves only conditions with leakproof operators. Those of jsonb are not leakproof, so the fields that are
-- filtered and sorted are generated columns. A ticket is in one scope, which saves the join that shares into several scopes would need.
SET client_min_messages = warning;
DROP TABLE IF EXISTS tickets, memberships, loaded;
DROP ROLE IF EXISTS by_array, by_subquery, by_lookup;

CREATE TABLE memberships (member text, scope_id int, PRIMARY KEY (member, scope_id));
CREATE TABLE tickets (
	id         bigint NOT NULL,
	scope_id   int NOT NULL,
	version    int NOT NULL DEFAULT 1,
	created_at timestamptz NOT NULL DEFAULT now(),
	updated_at timestamptz NOT NULL DEFAULT now(),
	owner_id   text NOT NULL DEFAULT 'root',
	project    text GENERATED ALWAYS AS (data->>'project') STORED,
	status     text GENERATED ALWAYS AS (data->>'status') STORED,
	due        text GENERATED ALWAYS AS (data->>'due') STORED,
	assignee   text GENERATED ALWAYS AS (data->>'assignee') STORED,
	number     int GENERATED ALWAYS AS ((data->'number')::int) STORED,
	estimate   int GENERATED ALWAYS AS ((data->'estimate')::int) STORED,
	data       jsonb NOT NULL,
	words      tsvector GENERATED ALWAYS AS (
		setweight(to_tsvector('simple', data->>'title'), 'A') || jsonb_to_tsvector('simple', data - 'title', '["string", "numeric"]')
	) STORED
);

-- Without this, no search could use the index of the words.
ALTER FUNCTION ts_match_vq(tsvector, tsquery) LEAKPROOF;

-- The first policy can use an index that begins with the scope, which suits callers with few scopes. The second is a hash lookup for each row.
-- The third does not read all memberships first, which suits answers with few rows; OFFSET keeps the planner from making it the second.
CREATE ROLE by_array;
CREATE ROLE by_subquery;
CREATE ROLE by_lookup;
GRANT SELECT ON tickets, memberships TO by_array, by_subquery, by_lookup;
ALTER TABLE tickets ENABLE ROW LEVEL SECURITY;
CREATE POLICY by_array ON tickets TO by_array
	USING (scope_id = ANY (ARRAY(SELECT scope_id FROM memberships WHERE member = current_setting('app.caller'))));
CREATE POLICY by_subquery ON tickets TO by_subquery
	USING (scope_id IN (SELECT scope_id FROM memberships WHERE member = current_setting('app.caller')));
CREATE POLICY by_lookup ON tickets TO by_lookup
	USING (EXISTS (SELECT FROM memberships m WHERE member = current_setting('app.caller') AND m.scope_id = tickets.scope_id OFFSET 0));

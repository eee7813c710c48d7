-- The policies of model.yaml as row-level security and triggers, written from the manual.
-- A row without an organization is personal. The setting app.me is the user, and empty for a visitor.
CREATE TABLE members  (org text, usr text, PRIMARY KEY (org, usr));
CREATE TABLE managers (usr text PRIMARY KEY);

CREATE FUNCTION me() RETURNS text STABLE RETURN current_setting('app.me');

CREATE TABLE task    (id text PRIMARY KEY, org text, owner text NOT NULL DEFAULT me(), data jsonb NOT NULL);
CREATE TABLE post    (LIKE task INCLUDING ALL);
CREATE TABLE comment (LIKE task INCLUDING ALL);
CREATE TABLE expense (LIKE task INCLUDING ALL);
CREATE TABLE remark  (LIKE task INCLUDING ALL,
  expense text GENERATED ALWAYS AS (nullif(data->>'expense', '[]')) STORED REFERENCES expense ON DELETE CASCADE);

CREATE FUNCTION works_at(company text) RETURNS boolean STABLE
  RETURN EXISTS (SELECT FROM members WHERE org = company AND usr = me());

-- A user that a row names counts if the row is personal, or while the user is a member of its organization.
CREATE FUNCTION counts_in(org text) RETURNS boolean STABLE RETURN org IS NULL OR works_at(org);
CREATE FUNCTION owns(org text, owner text) RETURNS boolean STABLE RETURN owner = me() AND counts_in(org);

-- has reports whether a value is a text, or a list with that text.
CREATE FUNCTION has(value jsonb, item text) RETURNS boolean IMMUTABLE RETURN coalesce(value @> to_jsonb(item), false);

-- only_of reports whether a value is one of some texts, or a list that has items and only these.
CREATE FUNCTION only_of(value jsonb, texts jsonb) RETURNS boolean IMMUTABLE
  RETURN coalesce(value <> '[]' AND value <@ texts, false);

-- above also counts a value that is not a number, since a limit must fail closed.
CREATE FUNCTION above(value jsonb, bound numeric) RETURNS boolean IMMUTABLE RETURN EXISTS (
  SELECT FROM jsonb_path_query(value, 'lax $[*]') item
  WHERE CASE jsonb_typeof(item) WHEN 'number' THEN item::numeric > bound WHEN 'null' THEN false ELSE true END);

DO $$
DECLARE name text;
BEGIN
  FOREACH name IN ARRAY ARRAY['task', 'post', 'comment', 'expense', 'remark'] LOOP
    EXECUTE format('ALTER TABLE %I ENABLE ROW LEVEL SECURITY', name);
    EXECUTE format('CREATE POLICY owner ON %I USING (owns(org, owner))', name);
  END LOOP;
END $$;

CREATE POLICY assignee_reads ON task FOR SELECT USING (has(data->'assignee', me()) AND counts_in(org));
CREATE POLICY assignee_edits ON task FOR UPDATE USING (has(data->'assignee', me()) AND counts_in(org)) WITH CHECK (true);

CREATE POLICY approver_reads ON expense FOR SELECT USING (has(data->'approver', me()) AND counts_in(org));
CREATE POLICY approver_edits ON expense FOR UPDATE USING (has(data->'approver', me()) AND counts_in(org)) WITH CHECK (true);
CREATE POLICY colleagues ON expense FOR SELECT USING (works_at(org) AND NOT has(data->'status', 'draft'));

CREATE POLICY published ON post FOR SELECT USING (org IS NULL AND has(data->'status', 'published'));

-- The policies of the target apply to these subqueries.
CREATE POLICY follows ON comment FOR SELECT USING (EXISTS (SELECT FROM post WHERE post.id = comment.data->>'post'));
CREATE POLICY follows ON remark FOR SELECT USING (EXISTS (SELECT FROM expense WHERE expense.id = remark.expense));

CREATE FUNCTION refuse(reason text, applies boolean) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF applies THEN
    RAISE check_violation USING MESSAGE = reason;
  END IF;
END $$;

CREATE FUNCTION check_expense() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  was jsonb := OLD.data->'status';
  status jsonb := NEW.data->'status';
  new_amount boolean := NEW.data->'amount' IS DISTINCT FROM OLD.data->'amount';
  new_approver boolean := NEW.data->'approver' IS DISTINCT FROM OLD.data->'approver';
  may_approve boolean := has(OLD.data->'approver', me()) AND me() <> OLD.owner;
  stays_open boolean := only_of(was, '["draft"]') AND only_of(status, '["draft", "submitted"]');
BEGIN
  PERFORM refuse('paid-is-final', has(was, 'paid'));
  IF TG_OP = 'DELETE' THEN
    RETURN OLD;
  END IF;

  IF TG_OP = 'INSERT' THEN
    PERFORM refuse('starts-as-draft', NOT only_of(status, '["draft"]'));
  ELSE
    PERFORM refuse('only-the-approver',
      status IS DISTINCT FROM was AND (has(status, 'approved') OR has(status, 'paid')) AND NOT may_approve);
    PERFORM refuse('fixed-once-submitted', (new_amount OR new_approver) AND NOT stays_open);
  END IF;

  PERFORM refuse('limit', new_amount AND above(NEW.data->'amount', 1000) AND me() NOT IN (SELECT usr FROM managers));
  RETURN NEW;
END $$;

CREATE TRIGGER rules BEFORE INSERT OR UPDATE OR DELETE ON expense FOR EACH ROW EXECUTE FUNCTION check_expense();

-- A new reference needs a target that the user reads, in the same organization. The argument is its field and table.
CREATE FUNCTION check_reference() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  target text := nullif(NEW.data->>TG_ARGV[0], '[]'); -- like null, an empty list refers to nothing
  readable boolean;
BEGIN
  EXECUTE format('SELECT EXISTS (SELECT FROM %I WHERE id = $1 AND org IS NOT DISTINCT FROM $2)', TG_ARGV[0])
    INTO readable USING target, NEW.org;
  PERFORM refuse('reference', target IS NOT NULL AND target IS DISTINCT FROM OLD.data->>TG_ARGV[0] AND NOT readable);
  RETURN NEW;
END $$;

CREATE TRIGGER target BEFORE INSERT OR UPDATE ON comment FOR EACH ROW EXECUTE FUNCTION check_reference('post');
CREATE TRIGGER target BEFORE INSERT OR UPDATE ON remark FOR EACH ROW EXECUTE FUNCTION check_reference('expense');

-- attempt makes a write as the current user, and returns "accepted" or the reason for its refusal.
CREATE FUNCTION attempt(verb text, name text, key text, org text, given jsonb) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  locked refcursor;
  stored jsonb;
  changed int;
BEGIN
  IF verb = 'create' THEN
    EXECUTE format('INSERT INTO %I (id, org, data) VALUES ($1, $2, $3)', name) USING key, nullif(org, ''), given;
  ELSIF verb = 'delete' THEN
    EXECUTE format('DELETE FROM %I WHERE id = $1', name) USING key;
  ELSE
    -- With a condition on its columns, an UPDATE could not hand a row over to another user.
    OPEN locked FOR EXECUTE format('SELECT data FROM %I WHERE id = $1 FOR UPDATE', name) USING key;
    FETCH locked INTO stored;
    PERFORM refuse('policy', stored IS NULL);
    IF verb = 'patch' THEN
      given := (stored || given) - ARRAY(SELECT f.key FROM jsonb_each(given) f WHERE f.value = 'null');
    END IF;

    EXECUTE format('UPDATE %I SET data = $1 WHERE CURRENT OF %I', name, locked) USING given;
  END IF;

  GET DIAGNOSTICS changed = ROW_COUNT;
  RETURN CASE changed WHEN 1 THEN 'accepted' ELSE 'policy' END;
EXCEPTION
  WHEN insufficient_privilege THEN RETURN 'policy';
  WHEN check_violation THEN RETURN SQLERRM;
END $$;

GRANT ALL ON ALL TABLES IN SCHEMA public TO app;
SET ROLE app;

-- Adds a hash chain to the audit table of schema.sql. An entry needs the committed hash of the one before it, so the lock lasts until
-- a standby has synced the commit, and commits cannot share a sync.
ALTER TABLE audit ADD digest bytea, ADD hash bytea, ALTER seq DROP IDENTITY;

CREATE OR REPLACE FUNCTION record_change() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
	entry public.audit := (NULL, now(), current_setting('app.caller'), TG_OP, NEW.id, NEW.version, sha256(jsonb_send(NEW.data)), NULL);
BEGIN
	INSERT INTO public.versions VALUES (NEW.id, NEW.version, now(), NEW.data);
	PERFORM pg_advisory_xact_lock(1);
	SELECT seq + 1, hash INTO entry.seq, entry.hash FROM public.audit ORDER BY seq DESC LIMIT 1;
	entry.hash := sha256(record_send(entry));
	INSERT INTO public.audit VALUES (entry.*);
	RETURN NULL;
END $$;

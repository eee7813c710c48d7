INSERT INTO objects (type, data) VALUES ('bench', :data) RETURNING id, version, created_at;

/**
 * All operations, which the node derives from its catalog. An operation is five words: c (command), l (list) or q (other query); the
 * members of its path; the ID prefixes of the first; the level that it needs, or "only" or "also" if permissions decide; the permissions.
 * entities contains the names in the audit trail by ID prefix, final the commands that no rollback can undo, and defaults
 * the defaults of the command line by operation and member.
 */
declare const catalog: {
  nouns: Record<string, { part: string; verbs: Record<string, string> }>;
  entities: Record<string, string>;
  final: string[];
  defaults: Record<string, Record<string, string | boolean>>;
};
export default catalog;

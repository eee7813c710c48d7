/** Kind, method and path of each operation by name, such as "query GET /v1/objects". The node derives this module from its catalog. */
declare const operations: Record<string, string>;
export default operations;

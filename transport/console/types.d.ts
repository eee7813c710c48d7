// Types for the JSDoc comments in files/. The types of the API come from the generated client: .ci/run types writes it to bin/sdk.
import type { Client, schema } from "../../bin/sdk/weir";

declare global {
  /** The result of an operation; any if its name is not a literal. */
  type Output<Name> = string extends Name ? any : Name extends `${infer Noun extends keyof Client}.${infer Verb}`
    ? Verb extends keyof Client[Noun]
      ? Client[Noun][Verb] extends (...input: any) => Promise<infer Result> ? Result : never
      : never
    : never;
  type Item<Name> = string extends Name ? any : Output<Name> extends { items: Array<infer T> } ? T : never;
  type Input = Record<string, unknown>;
  /** A record or a schema whose type is known only from the OpenAPI document. */
  type Row = Record<string, any>;
  type Page<T> = {
    items: T[]; has_more: boolean; next_cursor: string | null; warning?: string; total?: number | null; offers_omitted?: boolean; denied?: number;
    findings?: import("./files/ui/findings.js").Finding[] | null;
  };
  type Child = Node | string | number | false | null | undefined | Child[];

  type View = import("./files/screen.js").Screen;
  type Known = import("./files/available.js").Known;
  type Rights = import("./files/available.js").Rights;
  type Operation = import("./files/openapi.js").Operation;
  type Control = import("./files/ui/inputs.js").Control;
  type Layout<T> = import("./files/ui/table.js").Layout<T>;
  type Query = import("./files/url.js").Query;
  type Column<T> = import("./files/ui/table.js").Column<T>;

  type Entry = schema.AuditEntry;
  type Reason = schema.AccessReason;
  type StoredObject = Output<"object.get">;
  type Scope = schema.Scope;

  // Browser features that TypeScript 4.8 does not know.
  interface Navigator { locks: LockManager }
  interface HTMLElement { hidePopover(): void }
  interface JSON {
    parse(text: string, reviver: (key: string, value: unknown, context?: { source?: string }) => unknown): any;
    rawJSON?(text: string): unknown;
    isRawJSON?(value: unknown): boolean;
  }
}

# The policies of policies.sql. The schemas accept all values, so that missing and mistyped ones reach the policies.
app: policies
scopes:
  blog: {public: anyone}
  managers: {}
types:
  expense:
    schema: {properties: {status: {}, approver: {}, amount: {}, text: {}}}
    grants:
      approver: {to: data.approver, level: write}
      colleagues: {to_scope: organization, level: read, when: "data.status != 'draft'"}
    rules:
      paid-is-final: {action: [update, delete], when: "old.data.status = 'paid'"}
      only-the-approver:
        action: update
        paths: [data.status]
        when: "data.status IN ('approved', 'paid') AND (me != old.data.approver OR me = first_owner_id)"
      fixed-once-submitted:
        action: update
        paths: [data.amount, data.approver]
        when: "old.data.status != 'draft' OR data.status NOT IN ('draft', 'submitted')"
      starts-as-draft: {action: create, when: "data.status != 'draft'"}
      limit: {paths: [data.amount], when: "data.amount > 1000", unless_member_of: managers}
  remark:
    schema: {properties: {expense: {}, text: {}}}
    references:
      - {path: data.expense, type: expense, on_delete: cascade, inherit: true}
  task:
    schema: {properties: {assignee: {}, text: {}}}
    grants:
      assignee: {to: data.assignee, level: write}
  post:
    schema: {properties: {status: {}, text: {}}}
    grants:
      published: {to_scope: blog, when: "data.status = 'published'"}
  comment:
    schema: {properties: {post: {}, text: {}}}
    references:
      - {path: data.post, type: post, inherit: true}

app: tracker
types:
  issue:
    defaults: true
    schema:
      required: [title, text, status, assignee]
      properties:
        title: {type: string, minLength: 1, maxLength: 200}
        text: {type: string, maxLength: 10000}
        status: {enum: [open, closed], default: open}
        assignee: {type: string, maxLength: 10000, default: ""}
  comment:
    schema:
      required: [issue, text]
      properties: {issue: {type: string, maxLength: 10000}, text: {type: string, minLength: 1, maxLength: 10000}}

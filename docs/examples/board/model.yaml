# The model of the board. These declarations are all its access control.
app: board

scopes:
  # Anyone reads the board, and each user shares their own objects into it. The members of the scope are the staff.
  board: {name: Board, public: {read: anyone, share: users}}

types:
  # A profile is the public name of a user. Only its owner can refer to it as an author.
  profile:
    schema:
      required: [name]
      additionalProperties: false
      properties:
        name: {type: string, pattern: "^[A-Za-z0-9]+( [A-Za-z0-9]+)*$", maxLength: 40}
    label: [data.name]
    unique:
      name: {paths: [data.name], per: cluster, ignore_case: true}
    rules:
      one-name: {name: One name for each user, object_type: profile, quota: {max_count: 1}}

  idea:
    schema:
      required: [title, text, author]
      additionalProperties: false
      properties:
        title: {type: string, pattern: '\S', maxLength: 120}
        text: {type: string, maxLength: 4000}
        author: {type: string}
        status: {enum: [open, planned, done, declined]}
    label: [data.title]
    references:
      - {path: data.author, type: profile, owned: true}
    rules:
      status: {name: Only the staff set a status, paths: [data.status], unless_member_of: board}

  # Comments and votes are deleted with their idea.
  comment:
    schema:
      required: [idea, text, author]
      additionalProperties: false
      properties:
        idea: {type: string}
        text: {type: string, pattern: '\S', maxLength: 4000}
        author: {type: string}
    references:
      - {path: data.idea, type: idea, on_delete: cascade}
      - {path: data.author, type: profile, owned: true}

  vote:
    schema:
      required: [idea]
      additionalProperties: false
      properties:
        idea: {type: string}
    references:
      - {path: data.idea, type: idea, on_delete: cascade}
    unique:
      once: {paths: [data.idea], per: creator}

rules:
  # Authors cannot change an idea that has its votes, and the staff cannot put words under the name of a user.
  fixed-posts:
    name: Posts do not change
    types: [profile, idea, comment, vote]
    action: update
    paths: [data.name, data.title, data.text, data.author, data.idea]

  # An owner could restore what the staff have deleted, or add a redaction rule that hides the status from visitors.
  # Without effects, this rule lets the staff undo the deletion of an idea together with its comments and votes.
  staff-restore:
    name: Only the staff restore posts and add rules
    types: [profile, idea, comment, vote]
    action: [restore, rollback, rule_change]
    unless_member_of: board
    effects: false

  # The files of a post would be public too.
  no-attachments: {name: No attachments, types: [weir.file], action: create}

# BOARD_URL is the URL of the page.
mail_templates:
  verify: {subject: Confirm your address, text: "Open this link to join the board: ${BOARD_URL}#verify={{token}}"}
  reset: {subject: Choose a password, text: "Open this link to choose a password for the board: ${BOARD_URL}#reset={{token}}"}

cluster:
  require_contracts: true

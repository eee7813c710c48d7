# The contracts of the node against which the programs run.
app: crm
types:
  company:
    schema: schemas/company.json
    unique:
      name: {paths: [data.name], per: cluster}
  contact:
    schema: schemas/contact.json
    defaults: true
    references:
      - {path: data.company, type: company}
  tree:
    schema: schemas/tree.json

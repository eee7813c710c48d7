from weir.testing import Store, store

def test_books(store: Store) -> None:
    alice, bob = store.principal("alice"), store.principal("bob")
    invoice = alice.object.create(type="invoice", data={"total": 12})
    store.isolated(invoice, bob)

    books = alice.scope.create(name="books")["id"]
    alice.scope.add_member(books, principal_id=bob.id, role="viewer")
    alice.scope.project(books, object_id=invoice["id"], level="read")
    store.can_read(invoice, bob)
    store.cannot_write(invoice, bob)
    store.audited(invoice, "create")
    store.chain_valid()

# SPDX-License-Identifier: Apache-2.0
"""The cases of export_people.sh."""
import json
import uuid

import grpc
from commands import FOLDER, NODES, souk, souk_text
from nodes import run, until

ORIGINAL, *COPIES = NODES
SKUS = ["ANN", "DEVICE", "MIA", "OLD", "OLDMIA", "SHY", "LEFT", "REFUSER", "OPEN", "BOB", "TEA", "MUG"]
PEOPLE = ("ann", "bob", "cy", "dee", "dee-old", "many")
WITHOUT_PROFILE = ("eve", "fay", "gus", "hal", "ida")
REFUSED = {"personalization_withdrawn": True, "evidence_withdrawn": True}


def view(sku, node=ORIGINAL, **actor):
    assert node.RecordEvents(events=[
        dict(event_id=uuid.uuid4().hex, kind="EVENT_KIND_VIEW", sku_id=sku, **actor)]).stored == 1


def order(sku, **buyer):
    hold = ORIGINAL.CreateHold(lines=[{"sku_id": sku, "location_id": "a", "quantity": 2}], buyer=buyer).hold
    ORIGINAL.CommitHold(hold_id=hold.hold_id)
    return hold.hold_id


def fill_without_profiles():
    for actor in ({"customer_id": "eve"}, {"customer_id": "eve", "profile_id": "mia"}, {"visitor_id": "eve-phone"},
                  {"customer_id": "fay"}, {"customer_id": "gus"}, {"customer_id": "gus-old"}, {"customer_id": "ida"}):
        view("OPEN", **actor)
    ORIGINAL.LinkIdentity(customer_id="eve", visitor_id="eve-phone")
    ORIGINAL.SetPreference(customer_id="fay", profile_id="kid", preference={
        "name": "no", "effect": "PREFERENCE_EFFECT_NEVER", "filter": 'name = "MUG"'})
    ORIGINAL.MergeCustomers(customer_id="gus", merged_customer_id="gus-old")
    order("OPEN", customer_id="hal")
    order("OPEN", customer_id="ida", profile_id="mia")
    ORIGINAL.SetVisitorConsent(visitor_id="no-events", evidence_withdrawn=True)


def fill():
    ORIGINAL.UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        ORIGINAL.UpsertSku(sku={"sku_id": sku, "name": sku, "price": {"currency": "EUR", "units": 10}})
        ORIGINAL.SetStock(sku_id=sku, location_id="a", on_hand=9)
    for name in PEOPLE:
        ORIGINAL.UpsertCustomer(customer={"customer_id": name, "consent": REFUSED if name in ("ann", "cy") else {}})
    for customer, visitor, sku in (("ann", 'a "device", too', "DEVICE"), ("bob", "shy", "SHY"), ("cy", "left", "LEFT"),
                                   ("dee-old", "dee-phone", "OLD")):
        view(sku, visitor_id=visitor)
        ORIGINAL.LinkIdentity(customer_id=customer, visitor_id=visitor)
    for sku, customer, profile in (("ANN", "ann", ""), ("MIA", "ann", "mia"), ("BOB", "bob", ""),
                                   ("OLD", "dee-old", ""), ("OLDMIA", "dee-old", "mia"), ("OLD", "dee-bare", "")):
        view(sku, customer_id=customer, profile_id=profile)
    view("REFUSER", visitor_id="refuser")
    view("OPEN", visitor_id="open")
    ORIGINAL.UnlinkIdentity(customer_id="cy", visitor_id="left")
    for visitor in ("shy", "refuser"):
        ORIGINAL.SetVisitorConsent(visitor_id=visitor, evidence_withdrawn=True)
    for profile in ("", "kid"):
        ORIGINAL.SetPreference(customer_id="bob", profile_id=profile, preference={
            "name": "no", "effect": "PREFERENCE_EFFECT_NEVER", "filter": 'name = "OPEN"'})
    for merged in ("dee-old", "dee-bare"):
        ORIGINAL.MergeCustomers(customer_id="dee", merged_customer_id=merged)
    for number in range(105):  # more than one row holds
        ORIGINAL.LinkIdentity(customer_id="many", visitor_id=f"m{number}")
    view("OPEN", visitor_id="m0")
    fill_without_profiles()
    order("TEA", customer_id="bob")
    order("TEA", customer_id="bob")
    ORIGINAL.CancelHold(hold_id=order("MUG", customer_id="bob"))
    until(lambda: len(events(ORIGINAL, "bob")) == 6)


def events(node, customer):
    return sorted(str(each.event).replace("quantity: 1\n", "")
                  for part in node.ExportCustomer(customer_id=customer) for each in part.events)


def profiles(node):
    pages = [node.ListCustomers()]
    while pages[-1].next_page_token:
        pages.append(node.ListCustomers(page_token=pages[-1].next_page_token))
    return sorted(each.customer_id for page in pages for each in page.customers)


def state(node):
    def persona(customer):
        found = node.GetPersona(customer_id=customer).persona
        return (sorted(link.visitor_id for link in found.links), sorted(map(str, found.profiles)),
                list(found.preferences), sorted(found.merged_customer_ids))

    def shown(placement, **actor):
        return {item.sku_id for item in node.Recommend(placement=placement, count=20, **actor).items
                if placement == "new" or any(reason.evidence_count for reason in item.reasons)}

    row = node.GetReport().rows[0]
    return {"people": {name: (persona(name), events(node, name)) for name in PEOPLE + WITHOUT_PROFILE},
            "profiles": profiles(node),
            "report": (row.customers, row.buyers, row.orders, row.revenue.units),
            "bob": shown("new", customer_id="bob"),
            "sessions": sum(shard.evidence.sessions for shard in node.GetCluster().shards),
            "consent": [node.SetVisitorConsent(visitor_id=visitor).evidence_withdrawn
                        for visitor in ('a "device", too', "shy", "dee-phone", "left", "refuser", "no-events")]}


def load(node, customer, *persona):
    path = FOLDER / f"{customer}.jsonl"
    path.write_text(json.dumps({"customer_id": customer, "souk_persona": persona}))
    souk(node, "import", "customers", path)


def a_merge_may_be_imported_before_its_account(node):
    load(node, "jo", {"merged_customer_id": "jo-old", "profile_id": "mia"}, {"merged_customer_id": "jo-old"})
    until(lambda: node.GetPersona(customer_id="jo").persona.merged_customer_ids)
    load(node, "jo-old", {"profile_id": "mia"})
    assert [each.profile_id for each in node.GetPersona(customer_id="jo-old").persona.profiles] == ["mia"]


def an_interrupted_merge_is_imported_and_can_be_finished_or_erased(node):
    def persona(customer):
        found = node.GetPersona(customer_id=customer).persona
        return sorted([link.visitor_id for link in found.links] + list(found.merged_customer_ids))

    def visitor_events(visitor):
        try:
            return sum(len(part.events) for part in node.ExportCustomer(visitor_id=visitor))
        except grpc.RpcError as error:
            assert error.code() == grpc.StatusCode.NOT_FOUND, error
            return 0

    def interrupted(name):
        view("OLD", node, visitor_id=f"{name}-phone")
        load(node, name, {"merged_customer_id": f"{name}-old"})
        until(lambda: persona(name))
        load(node, f"{name}-old", {"visitor_id": f"{name}-phone"}, {"merged_customer_id": f"{name}-older"})
        until(lambda: persona(f"{name}-old") == [f"{name}-older", f"{name}-phone"])

    interrupted("kay")
    node.MergeCustomers(customer_id="kay", merged_customer_id="kay-old")
    assert (persona("kay"), persona("kay-old")) == (["kay-old", "kay-older", "kay-phone"], [])
    interrupted("lou")
    before = visitor_events("lou-phone")
    node.EraseCustomer(customer_id="lou")
    until(lambda: "lou" not in souk_text(node, "export", "customers", "-"))
    until(lambda: (before, visitor_events("lou-phone")) == (1, 0))


def a_copy_equals_the_original(copy, suffix):
    for kind in ("locations", "catalog", "stock", "customers", "events"):
        souk(ORIGINAL, "export", kind, FOLDER / f"{kind}.{suffix}")
        souk(copy, "import", kind, FOLDER / f"{kind}.{suffix}")
    wanted = state(ORIGINAL)
    assert wanted["consent"] == [True, True, False, True, True, True], wanted
    assert wanted["report"][:3] == (9, 3, 4) and wanted["profiles"] == sorted(PEOPLE), wanted
    assert "OPEN" not in wanted["bob"] and wanted["sessions"] > 0, wanted
    try:
        until(lambda: state(copy) == wanted)
    except AssertionError:
        print(state(copy), wanted, sep="\n")
        raise


def erasures_remove_the_same_and_outlast_a_repeated_import():
    for customer, count in (("ann", 3), ("dee", 4), ("eve", 3), ("fay", 1), ("gus", 2), ("hal", 1), ("ida", 2)):
        assert [node.EraseCustomer(customer_id=customer).proof.events_removed for node in NODES] == [count] * 3
    assert [node.EraseCustomer(visitor_id="left").proof.events_removed for node in NODES] == [1] * 3
    left = "".join(souk_text(ORIGINAL, "export", kind, "-") for kind in ("customers", "events"))
    assert "refuser" in left and not any(name in left for name in ("eve-phone", "fay", "gus", "hal", "left")), left
    again = souk(COPIES[0], "import", "customers", FOLDER / "customers.csv")
    assert [(each["pass"], each["applied"]) for each in again["passes"]] == [("customers", 0), ("personas", 0)], again
    assert not COPIES[0].GetPersona(customer_id="ann").persona.links


def bad_personas_are_rejected():
    cells = [{}, [{"visitor": "x"}], [{"preference": "p", "effect": "always", "filter": "brand = a"}],
             [{"preference": "p", "effect": "only", "filter": "brand ="}], [{"visitor_id": "x", "profile_id": "y"}],
             [{"merged_customer_id": "z5"}], [{"profile_id": f"p{number}"} for number in range(17)],
             [{"customer_id": "other", "visitor_id": "x"}]]
    (FOLDER / "bad.jsonl").write_text("".join(
        json.dumps({"customer_id": f"z{number}", "souk_persona": cell}) + "\n" for number, cell in enumerate(cells)))
    found = souk(COPIES[0], "import", "customers", FOLDER / "bad.jsonl", code=1)
    assert (found["rejected"], found["passes"][1]["refused"], found["passes"][1]["applied"]) == (4, 4, 16), found


def rows_without_a_profile_count_by_their_outcome():
    rows = [{"souk_persona": [{"visitor_id": "solo", "evidence_consent": False}]},
            {"customer_id": "kim", "souk_persona": [{"visitor_id": "kim-1"}, {"visitor_id": "kim-2"}]},
            {"souk_persona": [{"customer_id": "lee", "visitor_id": "lee-1"}]},
            {"souk_persona": [{"customer_id": "lee", "merged_customer_id": "lee"}]}]
    (FOLDER / "bare.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    for wanted in [4, 3, 0, 1, 0], [4, 0, 3, 1, 0]:
        found = souk(COPIES[0], "import", "customers", FOLDER / "bare.jsonl", code=1)
        assert [found[key] for key in ("rows", "applied", "duplicates", "rejected", "skipped_rows")] == wanted, found
    exported = FOLDER / "customers.jsonl"
    assert souk(COPIES[1], "import", "customers", exported)["rows"] == len(exported.read_text().splitlines())


fill()
run(a_copy_equals_the_original, COPIES[0], "csv")
run(a_copy_equals_the_original, COPIES[1], "jsonl")
run(erasures_remove_the_same_and_outlast_a_repeated_import)
run(bad_personas_are_rejected)
run(rows_without_a_profile_count_by_their_outcome)
run(a_merge_may_be_imported_before_its_account, COPIES[1])
run(an_interrupted_merge_is_imported_and_can_be_finished_or_erased, COPIES[1])

# SPDX-License-Identifier: Apache-2.0
"""Excel workbooks as input, written here part by part as spreadsheets write them."""
import zipfile

from cases_cli import souk
from cases_import_files import attributes, stored
from world import same

RELATION = '<Relationship Id="{}" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/{}" Target="{}"/>'
STYLES = r"""<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/>
<numFmt numFmtId="165" formatCode="dd\.mm\.yyyy\ hh:mm"/><numFmt numFmtId="166" formatCode="0.0\ &quot;days&quot;;[Red]0"/>
<numFmt numFmtId="167" formatCode="&quot;K-&quot;0000"/><numFmt numFmtId="168" formatCode="[Blue]\T\.#\ 00&quot;/b&quot;_)"/>
<numFmt numFmtId="169" formatCode="&quot;N&quot;@"/></numFmts>
<cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/><xf numFmtId="165"/>
<xf numFmtId="14"/><xf numFmtId="166"/><xf numFmtId="10"/><xf numFmtId="167"/><xf numFmtId="168"/><xf numFmtId="169"/></cellXfs></styleSheet>"""
ZEROS, TIME, DATE, DAYS, PERCENT, PREFIX, SPACED, TEXT = range(1, 9)


def number(value, style=0):
    return f'<c s="{style}"><v>{value}</v></c>'


def row(*cells, at=""):
    """A cell is a text, or XML."""
    return f'<row r="{at}">' + "".join(
        cell if cell.startswith("<c") else f'<c t="inlineStr"><is><t>{cell}</t></is></c>' for cell in cells) + "</row>"


def workbook(world, sheets, strings="", properties="", prologue="", merged=(), calculation=""):
    file = world.work / (world.name("book") + ".xlsx")
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as book:
        for i, rows in enumerate(sheets.values()):
            book.writestr(f"xl/worksheets/s{i}.xml", f"{prologue}<worksheet><sheetData>{rows}</sheetData>" +
                          "".join(f'<mergeCell ref="{cells}"/>' for cells in merged) + "</worksheet>")
        book.writestr("xl/workbook.xml", f'<x:workbook xmlns:x="x" xmlns:r="r"><x:workbookPr {properties}/>' + "".join(
            f'<x:sheet name="{name}" r:id="r{i}" state="{"hidden" if name[0] == "_" else "visible"}"/>'
            for i, name in enumerate(sheets)) + f"<x:calcPr {calculation}/></x:workbook>")
        book.writestr("xl/_rels/workbook.xml.rels", "<Relationships>" + "".join(
            RELATION.format(f"r{i}", "worksheet", f"worksheets/s{i}.xml") for i in range(len(sheets))) +
            RELATION.format("a", "styles", "/xl/styles.xml") + RELATION.format("b", "sharedStrings", "text.xml") +
            "</Relationships>")
        book.writestr("xl/styles.xml", STYLES)
        book.writestr("xl/text.xml", f"<sst>{strings}</sst>")
    return str(file)


def test_cells_mean_what_the_spreadsheet_shows(world):
    sku = world.name("sku")
    file = workbook(world, {"Items": row("Price list") + row(
        "SKU", "Name", "Price", "Currency", "bin", "lead", "tax", "new", "since", "gap", "code", at=3) + row(
        sku, '<c t="s"><v>1</v></c>', "<c><f>A1*2</f><v>1.2989999999999999</v></c>", "JPY", number(42, ZEROS), number(2.25, DAYS),
        number(0.075, PERCENT), '<c t="b"><v>1</v></c>', number(45809, DATE), '<c r="K4"><v>4.006381333931E12</v></c>') + row(
        sku + "x", "Mat", "12,50", "EUR")},
        "<si><t/></si><si><r><t>Tea &amp;_x000D_\n</t></r><r><rPr/><t>pot</t></r><rPh><t>x</t></rPh></si>")
    same(souk(world.shared, "import", "catalog", file)[0]["applied"], 2)
    found = stored(world.shared, sku)
    same((found.name, found.price.units, found.price.nanos, stored(world.shared, sku + "x").price.units), ("Tea & pot", 1, 299000000, 12))
    same(attributes(found), {"bin": "00042", "lead": "2.25", "tax": "7.5%", "new": "TRUE", "since": "2025-06-01", "code": "4006381333931"})
    same(souk(world.shared, "import", "catalog", file)[0]["duplicates"], 2)


def test_both_date_systems_give_the_same_time(world):
    for days, properties in ((45809, ""), (44347, 'date1904="1"')):
        file = workbook(world, {"A": row("kind", "sku", "customer", "time") + row("view", "A", "k", number(days + 0.395833333333, TIME))},
                        properties=properties)
        same(souk(world.shared, "import", "events", file, "--dry-run")[0]["sample"][0]["time"], "2025-06-01T09:30:00Z")


def test_the_sheet_is_the_only_one_that_fits_or_is_named(world):
    server = world.shared
    sku = server.sku(world.name(), 0)
    north, south = (row("sku", "location", "qty") + row(sku, "main", number(units)) for units in (3, 4))
    _, said = souk(server, "import", "stock", workbook(world, {"Read me": row("Hello"), "_old": south, "North": north}))
    assert server.level(sku).on_hand == 3 and "only the sheet 'North'" in said, said
    file = workbook(world, {"North": north, "South": south})
    for options in ((), ("--sheet", "East")):
        assert "--sheet with one of 'North', 'South'" in souk(server, "import", "stock", file, *options, code=1)[1]
    for sheet, units in (("south", 4), ("1", 3)):
        souk(server, "import", "stock", file, "--sheet", sheet)
        same(server.level(sku).on_hand, units)


def test_streams_and_batches_read_a_workbook(world):
    server, source = world.shared, world.name()
    sku = server.sku(world.name(), 0)
    file = workbook(world, {"A": row("sku", "location", "delta", "reference") + row(sku, "main", number(5))})
    for words in (("stream", file, "--source", source), ("stream", file, "--source", source), ("batch", file)):
        souk(server, "stock", *words)
    same(server.level(sku).on_hand, 10)


def test_a_cell_without_a_usable_value_costs_its_row(world):
    file = workbook(world, {"A": row("sku", "name", "price") + row("A", "a", "<c><f>1+1</f><v/></c>", at=7) +
                            row(number("1.23456789012346E+17"), "b") + row('<c t="e"><v>#REF!</v></c>', "c") +
                            row("D", '<c t="s"><v>9</v></c>') + row("E", "e" * (2 << 20)) + row("F", "f")})
    shown, _ = souk(world.shared, "import", "catalog", file, "--dry-run", code=1)
    same((shown["accepted"], [each["line"] for each in shown["problems"]]), (1, [7, 8, 9, 10, 11]))
    for each, cause in zip(shown["problems"], ("formula", "rounded", "#REF!", "missing", "1 MiB")):
        assert cause in each["message"], each


def test_a_formula_that_was_never_calculated_is_not_zero(world):
    zero = "<c><f>D2*2</f><v>0</v></c>"
    rows = row("sku", "location", "qty", "value") + row("A", "main", zero) + row("B", "main", number(0), zero)
    shown, _ = souk(world.shared, "import", "stock", workbook(world, {"A": rows}, calculation='fullCalcOnLoad="1"'),
                    "--dry-run", code=1)
    same(([each["sku_id"] for each in shown["sample"]], "formula" in shown["problems"][0]["message"]), (["B"], True))
    same(souk(world.shared, "import", "stock", workbook(world, {"A": rows}), "--dry-run")[0]["accepted"], 2)


def test_an_error_is_neither_a_name_nor_an_attribute(world):
    error = '<c t="e"><v>#N/A</v></c>'
    file = workbook(world, {"A": row("sku", "name", "hue") + row("A", error, "red") + row("B", "b", error)})
    shown, said = souk(world.shared, "import", "catalog", file, "--dry-run", code=1)
    same([(each["sku_id"], each.get("attributes", {})) for each in shown["sample"]], [("B", {})])
    assert "left out" in said, said


def test_a_merged_text_covers_its_rows_and_a_merged_number_is_not_guessed(world):
    file = workbook(world, {"A": row("sku", "category", "price", "currency") + row("A", "Pots", number(3), "EUR") +
                            row("B", "", number(4)) + row("C", "", "") + row("D", "", number(5), "CHF")},
                    merged=("C3:C4", "B2:B4", "D2:D4"))
    shown, _ = souk(world.shared, "import", "catalog", file, "--dry-run", code=1)
    same([(each["sku_id"], each.get("category") or "", each["currency"]) for each in shown["sample"]],
         [("A", "Pots", "EUR"), ("B", "Pots", "EUR"), ("D", "", "CHF")])
    assert "merged" in shown["problems"][0]["message"], shown


def test_a_damaged_workbook_imports_nothing(world):
    sku = world.name("sku")
    rows = row("sku", "name") + row(sku, "a")
    cut, other = world.work / world.name("cut"), world.work / world.name("zip")
    cut.write_bytes((world.work / workbook(world, {"A": rows})).read_bytes()[:400])
    with zipfile.ZipFile(other, "w") as archive:
        archive.writestr("content.xml", "<a/>")
    for file, cause in ((workbook(world, {"A": rows + "<row>"}), "damaged"), (cut, "damaged"), (other, "no Excel .xlsx"),
                        (workbook(world, {"A": rows}, prologue='<!DOCTYPE a [<!ENTITY b "c">]>'), "damaged"),
                        (workbook(world, {"A": rows + "<a>" * 99 + "</a>" * 99}), "damaged"),
                        (workbook(world, {"A": rows + f'<a b="{"c" * (2 << 20)}"/>'}), "1 MiB")):
        _, said = souk(world.shared, "import", "catalog", str(file), code=1)
        assert cause in said, said
    souk(world.shared, "sku", "get", sku, code=1)


def test_an_id_is_read_as_shown_and_an_amount_as_stored(world):
    ids = (number(7, PREFIX), number(123456, PREFIX), number(1234, SPACED), f'<c s="{TEXT}" t="str"><v>ab</v></c>')
    name = "Cr_x00E8_me _x20AC_ _xD83C__xDF70_ _x005F_x0041_ _xD83C_"
    file = workbook(world, {"A": row("sku", "name", "price", "currency") + "".join(
        row(cell, name, number(12, PREFIX), "EUR") for cell in ids)})
    sample = souk(world.shared, "import", "catalog", file, "--dry-run")[0]["sample"]
    same([found["sku_id"] for found in sample], ["K-0007", "K-123456", "T.12 34/b", "Nab"])
    same((sample[0]["name"], sample[0]["price"]), ("Crème € \U0001F370 _x0041_ _xD83C_", "12.00"))

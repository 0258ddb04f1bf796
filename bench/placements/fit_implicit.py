# SPDX-License-Identifier: Apache-2.0
"""Reads histories from a JSON file, and prints each item's neighbours under each weighting of `implicit`."""
import json
import pathlib
import sys

NEIGHBOURS = 20


def main() -> None:
    sys.path.insert(0, sys.argv[1])
    from implicit import nearest_neighbours
    from scipy import sparse

    histories = json.loads(pathlib.Path(sys.argv[2]).read_text(encoding="utf-8"))
    items = sorted({item for history in histories for item in history})
    columns = {item: column for column, item in enumerate(items)}
    cells = [(row, columns[item]) for row, history in enumerate(histories) for item in set(history)]
    matrix = sparse.csr_matrix(([1.0] * len(cells), tuple(zip(*cells))))
    lists = {}
    for name in ("Cosine", "TFIDF", "BM25"):
        model = getattr(nearest_neighbours, f"{name}Recommender")(K=NEIGHBOURS)
        model.fit(matrix, show_progress=False)
        lists[name] = {item: {items[other]: float(score) for other, score in zip(row.indices, row.data)}
                       for item, row in zip(items, model.similarity)}
    json.dump(lists, sys.stdout)


if __name__ == "__main__":
    main()

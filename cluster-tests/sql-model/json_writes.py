# SPDX-License-Identifier: Apache-2.0
"""The rows of a request of line protocol as JSON, which must have the same effect."""

import datetime
import decimal
import json
import math
import random

from column_types import Items, Printed, ticks

# Every record has two more fields, which these options must leave without effect.
OPTIONS = "&skip=noise&missing=no+reading"
NOISE = '"noise": {"level": [1]}, "unset": "no reading"'


def json_value(value):
    """None if JSON cannot hold the value."""
    if isinstance(value, float):
        return repr(value) if math.isfinite(value) else None
    if isinstance(value, decimal.Decimal) and value.is_finite():
        return str(value)
    if isinstance(value, Printed):
        return None if value.obj is None else str(value)
    if isinstance(value, bytes):
        return json.dumps(value.decode()) if value.isalnum() else None
    if isinstance(value, datetime.datetime):
        is_number = value.tzinfo and value.year > 2000 and value.second % 2
        return str(ticks(value, 6)) if is_number else json.dumps(value.isoformat())
    return json.dumps(value if isinstance(value, (int, Items)) else str(value))


def json_text(lines, rows, tags):
    """Half of the requests get a text. 'rows' are {column: value}, and 'lines' seeds the choices.
    None if JSON cannot say a row as its line does."""
    rng, records = random.Random(lines), []
    for row in rows:
        texts = {column.name: json_value(value) for column, value in row.items()}
        if None in texts.values() or any(isinstance(row.get(tag), (bytes, datetime.datetime))
                                         for tag in tags):
            return None
        fields = [f'"{name}": {texts[name]}' for name in rng.sample(list(texts), len(texts))]
        records.append("{" + ", ".join([NOISE, *fields]) + "}")
    return rng.choice([None, None, "\n".join(records), "[" + ",".join(records) + "]"])

# SPDX-License-Identifier: Apache-2.0
"""The ways in which a view divides time into buckets, computed without any server."""

import dataclasses
import datetime
from zoneinfo import ZoneInfo

from tables import UTC, literal

MINUTE, HOUR, DAY = (datetime.timedelta(minutes=count) for count in (1, 60, 24 * 60))
QUARTER = 15 * MINUTE  # the edges of all buckets lie at its multiples
FIXED = {"30 minutes": 30 * MINUTE, "1 hour": HOUR, "6 hours": 6 * HOUR, "1 day": DAY,
         "3 days": 3 * DAY, "1 week": 7 * DAY, "2 weeks": 14 * DAY}
MONTHS = {"1 month": 1, "2 months": 2, "3 months": 3, "1 year": 12}
# They have offsets of half and quarter hours. The clocks of Lord Howe change by half an hour, and
# those of Santiago at midnight.
ZONES = ["Europe/Berlin", "America/New_York", "America/St_Johns", "America/Santiago",
         "Asia/Kolkata", "Asia/Kathmandu", "Australia/Lord_Howe"]
MONDAY, JANUARY = datetime.datetime(2000, 1, 3), datetime.datetime(2000, 1, 1)


def clock(time, zone):
    return time.astimezone(zone).replace(tzinfo=None)


def moment(shown, zone):
    """As in PostgreSQL, a time that the clocks skip or show twice is the later of two moments."""
    return max(shown.replace(tzinfo=zone, fold=fold).astimezone(UTC) for fold in (0, 1))


@dataclasses.dataclass(frozen=True)
class Period:
    width: str
    zone: str = None
    origin: datetime.datetime = None  # on the clocks of the zone
    offset: datetime.timedelta = datetime.timedelta()

    def call(self, column):
        arguments = [f"interval '{self.width}'", column]
        if self.zone:
            arguments.append(f"'{self.zone}'::text")
        if self.origin:
            origin = moment(self.origin, ZoneInfo(self.zone or "UTC"))
            arguments.append(f"origin => {literal(origin)}::timestamptz")
        if self.offset:
            arguments.append(f"\"offset\" => interval '{self.offset // MINUTE} minutes'")
        return f"time_bucket({', '.join(arguments)})"

    def start_on_clock(self, shown):
        if self.width in FIXED:
            return shown - (shown - (self.origin or MONDAY)) % FIXED[self.width]
        origin = self.origin or JANUARY
        month = 12 * shown.year + shown.month - 1
        month -= (month - (12 * origin.year + origin.month - 1)) % MONTHS[self.width]
        return datetime.datetime(month // 12, month % 12 + 1, 1)

    def start(self, time):
        """The last moment up to 'time' at which the clocks showed the start of a bucket."""
        zone = ZoneInfo(self.zone or "UTC")
        shown = clock(time, zone)
        start = self.start_on_clock(shown - self.offset) + self.offset
        without_change = time - (shown - start)
        return without_change if clock(without_change, zone) == start else moment(start, zone)

    def is_regular(self):
        return self.width in FIXED and not self.zone

    def grid(self):
        """A step and a moment. Each bucket starts a whole number of steps from that moment."""
        origin = (self.origin if self.width in FIXED else None) or MONDAY
        if self.zone:
            return QUARTER, MONDAY
        return FIXED.get(self.width, DAY), origin + self.offset

    def may_follow(self, finer):
        """Whether a view of this period can be stacked on a view of the other."""
        (step, start), (finer_step, finer_start) = self.grid(), finer.grid()
        if finer.is_regular():
            return not step % finer_step and not (start - finer_start) % finer_step
        return self.length() > finer.length()

    def length(self):
        return FIXED.get(self.width) or 30 * DAY * MONTHS[self.width]


def random_period(h):
    """No bucket in a zone starts within an hour that the clocks repeat."""
    width = h.rng.choice([*FIXED, *MONTHS, "1 hour", "1 day", "1 day", "1 month"])
    zone = h.rng.choice(h.zones) if h.chance(0.45) else None
    shift = 6 * HOUR if zone else h.rng.choice([QUARTER, 5 * HOUR, 13 * HOUR + 30 * MINUTE])
    origin = datetime.datetime(2019, h.rng.randint(1, 12), 1)
    if width in FIXED:
        origin += h.rng.randrange(28) * DAY + h.rng.choice([0, 1]) * shift
    return h.pick([(6, Period(width, zone)), (2, Period(width, zone, origin=origin)),
                   (1, Period(width, zone, offset=shift))])

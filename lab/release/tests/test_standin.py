"""Parts of the nodes' programs that need no node."""

import calendar
import sys
import time
import unittest

import world

sys.path.insert(0, f"{world.RELEASE}/node")

from standin import cron, web  # noqa: E402
from standin.frameworks import constraints  # noqa: E402


def following(expression, after):
    """The same in words, to the minute."""
    start = calendar.timegm(time.strptime(after, "%Y-%m-%d %H:%M"))
    return time.strftime("%Y-%m-%d %H:%M", time.gmtime(cron.following(expression, start)))


class Constraints(unittest.TestCase):
    def test_an_agent_without_a_region_is_unlike_any(self):
        constraint = ["@region", "UNLIKE", "^$"]
        constraints.validate(constraint)
        self.assertTrue(constraints.is_met(constraint, constraints.Placement("a", {}), []))


class Cron(unittest.TestCase):
    def test_the_next_time(self):
        for expression, after, expected in (
            ("* * * * *", "2018-05-31 23:59", "2018-06-01 00:00"),
            ("20 0 * * *", "2018-05-31 00:20", "2018-06-01 00:20"),
            ("*/15 8-10 * * *", "2018-05-31 10:45", "2018-06-01 08:00"),
            ("5,10 0 1 1 *", "2018-01-01 00:05", "2018-01-01 00:10"),
            ("0 12 * * 7", "2018-05-31 00:00", "2018-06-03 12:00"),
            ("0 12 13 * 5", "2018-05-31 00:00", "2018-06-01 12:00"),  # either is enough
            ("0 0 29 2 *", "2018-05-31 00:00", "2020-02-29 00:00"),
        ):
            self.assertEqual(following(expression, after), expected, expression)

    def test_what_is_no_expression(self):
        for expression in (
            "",
            "* * * *",
            "60 * * * *",
            "* * 0 * *",
            "5-1 * * * *",
            "*/0 * * * *",
            "x * * * *",
            "0 0 30 2 *",
        ):
            with self.assertRaises(ValueError, msg=expression):
                cron.following(expression, 0)


class Requests(unittest.TestCase):
    def test_parameters(self):
        request = web.Message(path="/v1/jobs?embed=a&embed=b%20c+d&force&x=%C3%BC")
        self.assertEqual(request.query(), {"embed": ["a", "b c d"], "force": [""], "x": ["ü"]})
        self.assertEqual(web.Message(path="/v1/jobs").query(), {})


if __name__ == "__main__":
    unittest.main()

from datetime import date
import pytest, shop
from shop.text import Till, clip as cut

ROWS = [('row', 1), pytest.param('param', 2 ** 3, id='x')]

@pytest.mark.parametrize('text, n', ROWS)
def test_table(text, n):
    assert shop.clip(text, n)

class TestText:
    def setUp(self):
        self.till = Till()

    def test_found(self):
        self.assertRaises(TypeError, cut, None)
        for value in [range(5), float('inf'), date(2020, 2, 29), lambda x: len(x)]:
            cut(value)
        self.till.tax(100, 0.2)
        self.till.tax(unknown(), 0.5)

    def test_left_out(self, shop):
        shop.clip('shadowed')
        changed = []
        changed.append(1)
        for value in [changed, 1 / 0, float('x'), date(2021, 2, 29), range(1, 2, 0), {[]: 1}, lambda: ROWS]:
            cut(value)
        cut('wrong keyword', size=1)

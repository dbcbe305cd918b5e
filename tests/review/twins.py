def sum_of_squares(numbers: list[int]):
    total = 0
    for number in numbers:
        total += number * number
    return total


def squares(values: list[int]):
    return sum(value**2 for value in values)


def small_squares(values: list[int]):
    return sum(value**2 for value in values if value <= 100)


def count_vowels(text: str):
    return sum(1 for letter in text.lower() if letter in "aeiou")


def vowels_in(word: str):
    return len([it for it in word if it in "aeiouAEIOU"])


def lower_vowels(text: str):
    return sum(1 for letter in text if letter in "aeiou")


# The fixed inputs show nothing of these two.
def before_bar(text: str):
    """
    >>> before_bar("one|two")
    """
    return text[: text.index("|")]


def after_bar(text: str):
    """
    >>> after_bar("one|two")
    """
    return text[text.index("|") + 1 :]

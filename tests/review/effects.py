def print_table(size: int):
    for row in range(1, size + 1):
        for column in range(1, size + 1):
            print(str(row * column).rjust(4), end="")
        print()
    return size * 2


def restock(stock: dict[str, int], name: str, count: int):
    if count <= 0:
        return False
    stock[name] = stock.get(name, 0) + count
    return True


def zero_odd(numbers: list[int]):
    for index in range(len(numbers)):
        numbers[index] = 0 if numbers[index] % 2 else numbers[index] * 2
    return len(numbers) + 1


def traced(numbers: list[int]):
    total = 0
    for number in numbers:
        print("adding", number)
        if number % 2 == 0:
            total += number * 3
    return total


def gap(numbers: list[int]):
    numbers.sort()
    return numbers[-1] - numbers[0] * 2


def doubled(numbers: list[int]):
    for index in range(len(numbers)):
        numbers[index] = numbers[index] * 2 + 1
    return numbers


def pure(numbers: list[int]):
    result = list(numbers)
    result.append(len(numbers) * 2)
    return result

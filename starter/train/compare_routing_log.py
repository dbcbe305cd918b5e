# A model wrote this function with switches, from examples/subjects.txt:154.
SUMMARY = (
    "Compares a load balancer's `log` of requests (client, server that got it, whether it succeeded) with "
    'what its policy expects. Every server listed in `servers` starts with 0 failures and 0 load. A server '
    'is down while it has too many failures, judged by `limit`, and is up otherwise. For each request in '
    'order, the policy normally considers the servers that are up, and expects one with the least load. '
    'After that the logged server, if listed, normally gains 1 load, even when down. A failure normally '
    "adds 1 to its failures, and a success lowers them. Returns (logged server, expected server or '' if "
    'none) for each request.'
)
RULES = {
    'STICKY': (
        "A client's request is expected at the server of that client's latest success, if that is listed "
        'and up, before any other preference.'
    ),
    'AVOID': (
        'If the request directly before failed, its logged server is set aside, provided that another '
        'server is still considered. This is the last step before loads are compared.'
    ),
    'PANIC': 'If no server is up, all listed servers are considered.',
    'FREE_FAILURE': 'A failed request adds nothing to its server\'s load.',
    'CATCH_UP': (
        'When a success brings a down server up again, its load is raised to the highest load of any listed '
        'server. The load from this request is counted first.'
    ),
    'REPEAT': (
        "A failure adds 2, not 1, to its server's failures if the same client's previous request failed "
        'too. The previous request may have gone to any server, listed or not.'
    ),
}
CHOICES = {
    'AT_LIMIT': (
        'On: A server is down with at least `limit` failures. Off: A server is down only with more than '
        '`limit` failures.'
    ),
    'RESET': (
        "On: A success sets its server's failures to 0. Off: A success lowers its server's failures by 1, "
        'not below 0.'
    ),
    'FIRST': (
        'On: A tie in load goes to the first server listed. Off: A tie in load goes to the last server '
        'listed.'
    ),
    'MISMATCH_FIRST': (
        'On: The result lists first the entries whose logged and expected server differ, and then the '
        'others, each group in log order. Off: The result is in log order.'
    ),
}

def compare_routing_log(log: list[tuple[str, str, bool]], servers: list[str], limit: int) -> list[tuple[str, str]]:
    load = dict.fromkeys(servers, 0)
    failures = dict(load)
    threshold = limit if AT_LIMIT else limit + 1
    report = []
    if STICKY:
        home = {}
    if REPEAT:
        failed = {}
    for client, server, succeeded in log:
        options = [name for name in load if failures[name] < threshold]
        if STICKY:
            if home.get(client) in options:
                options = [home[client]]
            if succeeded:
                home[client] = server
        if PANIC:
            options = options or list(load)
        if AVOID:
            if report and not log[len(report) - 1][2]:
                options = [name for name in options if name != report[-1][0]] or options
        report.append((server, min(options if FIRST else options[::-1], key=load.get, default="")))
        if server in load:
            load[server] += 1
            if succeeded:
                lowered = 0 if RESET else max(0, failures[server] - 1)
                if CATCH_UP:
                    if failures[server] >= threshold > lowered:
                        load[server] = max(load.values())
                failures[server] = lowered
            else:
                failures[server] += 1
                if FREE_FAILURE:
                    load[server] -= 1
                if REPEAT:
                    if failed.get(client):
                        failures[server] += 1
        if REPEAT:
            failed[client] = not succeeded
    return sorted(report, key=lambda entry: entry[0] == entry[1]) if MISMATCH_FIRST else report


# The generator of its calls.
INPUTS = (
    '`log` is a non-empty list of triples of a lower-case client name, a server name and a bool; `servers` '
    'is a non-empty list of different server names, and may lack a logged one; server names are made of '
    'lower-case letters and digits; `limit` is a whole number of at least 1.'
)


def draw_log(rng, size, clients, servers, unlisted, limit):
    shaky = rng.choice(servers)
    rate = rng.choice([0.3, 0.6, 0.9])
    log, streak, outage = [], 0, limit + rng.randint(0, 1)
    for _ in range(size):
        server = unlisted if rng.random() < 0.04 else rng.choice(servers + [shaky] * (limit - 1))
        succeeded = streak >= outage if server == shaky else rng.random() < rate
        if server == shaky:
            streak = 0 if succeeded and rng.random() < 0.5 else streak + 1
        log.append((rng.choice(clients), server, succeeded))
    healthy = [(server, True) for server in servers if server != shaky] * (outage + 3)
    if size > len(healthy) + outage + 2 and rng.random() < 0.7:
        opening = healthy + [(shaky, False)] * outage
        rng.shuffle(opening)
        log = [(rng.choice(clients), *request) for request in opening + [(shaky, True)] * 2] + log
    return log[:size]


def generate(rng, size):
    servers = rng.sample(["web1", "web2", "web3"], rng.choice([2, 2, 3]))
    clients = rng.sample(["ann", "bob", "cy", "di", "eve"], rng.randint(3, 5))
    limit = rng.choice([1, 1, 1, 2])
    return dict(log=draw_log(rng, size, clients, servers, "old", limit), servers=servers, limit=limit)


def generate_wide(rng, size):
    names = ["paris", "oslo", "frankfurt", "edge7", "tokyo", "backup", "node12", "dublin", "api04"]
    unlisted, *servers = rng.sample(names, rng.choice([2, 3, 3, 3, 4, 4, 5, 6, 7]))
    clients = ["maria", "tom", "yusuf", "li", "christopher", "noor", "pavel", "zoe", "amelia"]
    limit = rng.randint(1, 3 + size // 8)
    log = draw_log(rng, size, rng.sample(clients, rng.randint(1, 7)), servers, unlisted, limit)
    return dict(log=log, servers=servers, limit=limit)

# A model wrote this function with switches, from examples/subjects.txt:154.
SUMMARY = (
    "Compares a load balancer's logged requests (client, server that got it, whether it succeeded) with "
    'what its policy expects. Every server in servers starts with 0 failures and 0 load, and is down '
    'while it has too many failures, judged by limit. For each request the policy first expects, of the '
    'servers that are up, one with the least load. Then the logged server, if listed, gains 1 load, '
    'even when down; a failure adds 1 to its failures and a success lowers them. Returns (logged '
    "server, expected server or '') for each request."
)
RULES = {
    'STICKY': (
        "A client's request is expected at the server of that client's latest success, if that is listed "
        'and up, before any other preference.'
    ),
    'AVOID': (
        'Just before the pick, the logged server of the request directly before is set aside if that '
        'request failed and another server is still considered.'
    ),
    'PANIC': 'If no server is up, all listed servers are considered.',
    'FREE_FAILURE': 'A failed request adds nothing to its server\'s load.',
    'CATCH_UP': (
        'When a success brings a down server up again, its load, with this request counted, is raised to '
        'the highest load of any listed server.'
    ),
    'REPEAT': (
        "A failure adds 2 to its server's failures if the same client's previous request, to any server, "
        'listed or not, failed too.'
    ),
}
CHOICES = {
    'AT_LIMIT': (
        'On: A server is down with at least limit failures. Off: A server is down only with more than limit '
        'failures.'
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
        'On: Entries whose two servers differ are moved to the front of the result, keeping their order. '
        'Off: The result stays in log order.'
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
def generate(rng, size):
    servers = rng.sample(["s1", "s2", "s3"], rng.choice([2, 2, 3]))
    clients = rng.sample(["ann", "bob", "cy", "di", "eve"], rng.randint(3, 5))
    rate = rng.choice([0.35, 0.5, 0.6])
    log = [(rng.choice(clients), "old" if rng.random() < 0.04 else rng.choice(servers + servers[:1]), rng.random() < rate) for _ in range(size)]
    return dict(log=log, servers=servers, limit=rng.choice([1, 1, 2]))

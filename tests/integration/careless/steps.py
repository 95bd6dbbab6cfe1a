# SPDX-License-Identifier: BSD-3-Clause
"""What can happen during a day. A step takes the day and a random generator, and returns a function that undoes it,
or None. The list follows Pacemaker's manual, and not what the doctor checks."""

from .day import BOOT_S, LIFE_S, ROLES

STEPS = []
_IDS = {"db": "db-clone", "web": "web"}
_OPTIONS = (
    "no-quorum-policy=ignore",
    "no-quorum-policy=freeze",
    "no-quorum-policy=demote",
    "shutdown-lock=true",
    "start-failure-is-fatal=false",
    "stonith-enabled=false",
    "symmetric-cluster=false",
)
_NOT_THIS_YEAR = """<rsc_location id="hours-{0}" rsc="{0}"><rule id="hours-{0}-rule" score="-INFINITY">
<date_expression id="hours-{0}-date" operation="date_spec"><date_spec id="hours-{0}-spec" years="2000-2999"/>
</date_expression></rule></rsc_location>"""
_FENCE_TYPE = """cibadmin --modify -X '<primitive id="fence" type="{}"/>'"""


def step(function):
    STEPS.append(function)
    return function


def _service(chance):
    return chance.choice(sorted(_IDS))


def _some_nodes(day, chance):
    return chance.sample(day.nodes, chance.randint(1, 2))


def _names(machines):
    return " and ".join(machine.name for machine in machines)


# ---- the administrator's commands ----


def _command(day, do, undo, record=None, services=()):
    """While the command is in force, `record` lists the services under it."""
    record = {} if record is None else record

    def take_back():
        day.tell(undo)
        if day.run(undo):
            record.pop(do, None)

    day.tell(do)
    if day.run(do):
        record[do] = set(services)
    return take_back


def _attribute(day, where, name, value, *effect):
    return _command(day, f"crm_attribute {where}-n {name} -v {value}", f"crm_attribute {where}-n {name} -D", *effect)


def _meta(day, service, name, value, *effect):
    command = f"crm_resource -r {_IDS[service]} --meta"
    return _command(day, f"{command} -p {name} -v {value}", f"{command} -d {name}", *effect)


@step
def standby(day, chance):
    return _attribute(day, f"-N {chance.choice(day.nodes).name} ", "standby", "on")


@step
def maintenance(day, chance):
    where, name = chance.choice([("", "maintenance-mode"), ("-N n1 ", "maintenance"), ("-N n2 ", "maintenance")])
    return _attribute(day, where, name, "true", day.left_alone, ROLES)


@step
def unmanage(day, chance):
    service = _service(chance)
    name, value = chance.choice([("is-managed", "false"), ("maintenance", "true")])
    return _meta(day, service, name, value, day.left_alone, [service])


@step
def disable(day, chance):
    if chance.random() < 0.2:
        return _attribute(day, "", "stop-all-resources", "true", day.disabled, ROLES)
    service = _service(chance)
    return _meta(day, service, "target-role", "Stopped", day.disabled, [service])


@step
def limit_failures(day, chance):
    return _meta(day, _service(chance), "migration-threshold", chance.choice([1, 3]))


@step
def ban_or_move(day, chance):
    command = f"crm_resource -r {_IDS[_service(chance)]}"
    how = chance.choice(["--ban", "--move"])
    return _command(day, f"{command} {how} -N {chance.choice(day.nodes).name}", f"{command} --clear")


@step
def schedule(day, chance):
    service = _service(chance)
    create = f"cibadmin --create -o constraints -X '{_NOT_THIS_YEAR.format(_IDS[service])}'"
    delete = f"""cibadmin --delete -X '<rsc_location id="hours-{_IDS[service]}"/>'"""
    return _command(day, create, delete, day.left_alone, [service])


@step
def option(day, chance):
    return _attribute(day, "", *chance.choice(_OPTIONS).split("="))


@step
def change_fence_device(day, chance):
    if chance.random() < 0.5:
        return _command(day, _FENCE_TYPE.format("fence_kdump"), _FENCE_TYPE.format("fence_lab"))
    command = "crm_resource -r fence --meta"
    return _command(day, f"{command} -p target-role -v Stopped", f"{command} -d target-role")


def _clean_up(day):
    day.record.cleanups.append(day.now())
    for machine in day.on.intersection(day.nodes):
        machine.run("rm -f /run/shown/*")
    day.run("timeout 10 crm_resource --cleanup")


@step
def cleanup(day, _):
    day.tell("crm_resource --cleanup")
    _clean_up(day)


@step
def stop_pacemaker(day, chance):
    machines = _some_nodes(day, chance)

    def start():
        day.tell(f"Pacemaker is started on {_names(machines)}")
        for machine in day.on.intersection(machines) - day.stopped:
            day.start_manager(machine)

    day.tell(f"Pacemaker is stopped on {_names(machines)}")
    day.stop_managers(machines)
    return start if chance.random() < 0.5 else start()


@step
def stop_cluster(day, chance):
    machines = _some_nodes(day, chance)

    def start():
        day.tell(f"the cluster is started on {_names(machines)}")
        for machine in day.stopped.intersection(machines):
            machine.start_units()
            day.stopped.remove(machine)
            day.start_manager(machine)

    day.tell(f"the cluster is stopped on {_names(machines)}")
    if day.stop_managers(machines):
        for machine in day.on.intersection(machines):
            day.stopped.add(machine)
            machine.run("systemctl stop corosync corosync-qdevice")
    return start


@step
def reboot(day, chance):
    machine = chance.choice(day.site.machines)
    day.tell(f"{machine.name} is rebooted")
    if machine in day.on and day.shut_down(machine):
        day.wait(BOOT_S)
        day.boot(machine)


# ---- faults ----


def break_agent(day, machines, files, how):
    """The repair ends with a cleanup, as every guide says."""
    paths = [machine.host.path("lib", "faults", name) for machine in machines for name in files]

    def repair():
        day.tell(f"{files[0]} is repaired")
        for path in paths:
            path.unlink(missing_ok=True)
        _clean_up(day)

    day.tell(f"{files[0]} {how} on {_names(machines)}")
    for path in paths:
        path.write_text(f"{how}\n")
    return repair


def crash_slowly(day, service):
    """Lets the service start slowly, and then work for long enough to be believed. That lasts until the evening."""
    break_agent(day, day.nodes, [f"{service}.start"], "is slow")
    day.tell(f"{service} crashes {LIFE_S} s after each start")
    day.short_lived.add(service)


@step
def service_crashes(day, chance):
    service = _service(chance)
    day.tell(f"{service} crashes")
    day.crash(service)


@step
def service_breaks(day, chance):
    """It crashes, and its recovery goes wrong."""
    service, action = chance.choice([("db", "start"), ("db", "promote"), ("web", "start")])
    how = chance.choice(["fails", "fails slowly", "is slow", "does not last"])
    repair = break_agent(day, _some_nodes(day, chance), [f"{service}.{action}"], how)
    day.crash(service)
    return repair


@step
def agent_breaks(day, chance):
    """Nothing shows that until Pacemaker next needs the action."""
    action = chance.choice(["db.start", "db.promote", "db.stop", "web.start", "web.stop"])
    return break_agent(day, _some_nodes(day, chance), [action], chance.choice(["fails", "fails slowly", "is slow"]))


@step
def fencing_breaks(day, chance):
    files, how = chance.choice([(["fence.off", "fence.monitor"], "fails"), (["fence.off"], "is slow")])
    return break_agent(day, day.nodes, files, how)


@step
def cable_is_pulled(day, chance):
    net, machine = chance.choice(["lan", "lan", "arb"]), chance.choice(day.nodes)

    def plug_in():
        day.tell(f"the {net} cable of {machine.name} is plugged in")
        day.pulled.discard((net, machine.name))
        if machine in day.on:
            day.lab.wires.heal(net, machine.name)

    day.tell(f"the {net} cable of {machine.name} is pulled")
    day.pulled.add((net, machine.name))
    day.lab.wires.unplug(net, machine.name)
    return plug_in


@step
def power_fails(day, chance):
    """Some administrators let only corosync start at boot."""
    machines = chance.choice([[machine] for machine in day.site.machines] + [day.nodes, day.site.machines])
    is_manual = chance.random() < 0.3

    def restore():
        day.tell(f"the power returns{', but Pacemaker is not enabled' * is_manual}")
        day.manual.update(machines if is_manual else ())
        for machine in reversed(machines):
            day.boot(machine)

    day.tell(f"the power fails on {_names(machines)}")
    for machine in machines:
        day.boot_times.pop(machine, None)
        day.power_off(machine)
    if len(machines) == 1 and chance.random() < 0.6:
        return restore
    day.wait(2 * BOOT_S)
    return restore()


STEPS += [service_breaks, service_breaks, power_fails]  # these have the most variants

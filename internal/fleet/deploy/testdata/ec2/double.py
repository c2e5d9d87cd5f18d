"""An EC2 on loopback for the tests of deploy/: moto, and what it lacks for the
fleet. It prints the port that it serves and runs until its standard input ends.

Given a program LOGIN (see host.sh), it boots a host for each instance: namespaces of
this machine with the instance's private address, in one network. A file LOGIN-ADDRESS
has the process that leads there.

Scripted faults are set by a PUT of a JSON list to /faults, which forgets those
before:

    {"action": "RunInstances", "match": {"Placement.AvailabilityZone": "us-east-1b"},
     "skip": 0, "times": 1, "code": "InsufficientInstanceCapacity", "message": "..."}

A call whose parameters hold those of match fails, after skip of them and times
times (without times: always). A GET of /faults tells how often each fault was
met. With "hold": true the call is carried out, but not answered before the next PUT.
"""

import io
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

CANONICAL = "099720109477"
JAMMY = "ubuntu/images/hvm-ssd/ubuntu-jammy-22.04-amd64-server-"
NOBLE = "ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-"
RESOLUTE_ARM = "ubuntu/images/hvm-ssd-gp3/ubuntu-resolute-26.04-arm64-server-"


def images():
    """Two jammy images, so that the newest has to be chosen, and one of each later release."""
    releases = (JAMMY, "20260105"), (JAMMY, "20260302"), (RESOLUTE_ARM, "20260502"), (NOBLE, "20260302")
    for n, (name, day) in enumerate(releases, 1):
        yield {
            "ami_id": f"ami-{n:017x}",
            "name": name + day,
            "description": "Ubuntu",
            "owner_id": CANONICAL,
            "creation_date": f"{day[:4]}-{day[4:6]}-{day[6:]}T00:00:00.000Z",
            "image_location": "amazon/" + name + day,
            "image_type": "machine",
            "architecture": "arm64" if name == RESOLUTE_ARM else "x86_64",
            "hypervisor": "xen",
            "virtualization_type": "hvm",
            "platform": None,
            "public": True,
            "root_device_name": "/dev/sda1",
            "root_device_type": "ebs",
            "sriov": "simple",
            "state": "available",
        }


# moto reads its images when it is imported.
with tempfile.NamedTemporaryFile("w", suffix=".json") as catalogue:
    json.dump(list(images()), catalogue)
    catalogue.flush()
    os.environ["MOTO_AMIS_PATH"] = catalogue.name
    from moto.core.responses import ActionResult
    from moto.ec2 import ec2_backends
    from moto.ec2.exceptions import EC2ClientError
    from moto.ec2.models.instances import Instance
    from moto.ec2.models.security_groups import SecurityGroupRule
    from moto.ec2.responses import EC2Response
    from moto.iam import iam_backends
    from moto.moto_server.werkzeug_app import DomainDispatcherApplication, MotoRequestHandler, create_backend_app
    from werkzeug.serving import make_server

    # The images are read once more by the backend of each region.
    ec2_backends["123456789012"]["us-east-1"]


class PlacementGroups:
    """The placement groups of the account, and who is in them."""

    def __init__(self):
        self.groups = {}
        self.serial = itertools.count(1)

    def get(self, name):
        if name not in self.groups:
            raise EC2ClientError("InvalidPlacementGroup.Unknown", f"The Placement Group '{name}' is unknown.")
        return self.groups[name]

    def create(self, name, strategy, tags, arn):
        if name in self.groups:
            raise EC2ClientError("InvalidPlacementGroup.Duplicate", f"The Placement Group '{name}' already exists.")
        self.groups[name] = {
            "GroupName": name,
            "GroupId": f"pg-{next(self.serial):017x}",
            "GroupArn": arn,
            "State": "available",
            "Strategy": strategy,
            "Tags": [{"Key": k, "Value": v} for k, v in tags.items()],
        }
        return self.groups[name]

    def members(self, backend, name):
        for reservation in backend.reservations.values():
            for instance in reservation.instances:
                if instance.placement.group_name == name and instance.state not in ("shutting-down", "terminated"):
                    yield instance

    def delete(self, backend, name):
        self.get(name)
        if any(self.members(backend, name)):
            raise EC2ClientError("InvalidPlacementGroup.InUse", f"The placement group '{name}' is in use.")
        del self.groups[name]

    def admit(self, backend, name, zone):
        """A cluster placement group lies in one zone."""
        if self.get(name)["Strategy"] != "cluster":
            return
        for other in self.members(backend, name):
            if other.placement.zone != zone:
                raise EC2ClientError(
                    "InvalidParameterValue",
                    f"Placement group '{name}' is in {other.placement.zone} and takes no instance in {zone}.",
                )


class Hosts:
    """What runs behind the instances."""

    def __init__(self, login):
        self.login = login
        self.lock = threading.Lock()
        self.running = {}  # instance: its process, outside of its namespaces
        if login:
            self.switch = self.spawn("echo booted; cat")
            self.inside(self.switch, "ip link add switch type bridge; ip link set switch up")

    @staticmethod
    def spawn(*command):
        """Returns when the command says that it runs."""
        namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        process = subprocess.Popen([*namespaces, "/bin/sh", *(["-c"] if len(command) == 1 else []), *command],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        process.stdout.readline()
        return process

    @staticmethod
    def inside(process, script):
        subprocess.run(["nsenter", f"--net=/proc/{process.pid}/ns/net", "/bin/sh", "-ec", script], check=True)

    def boot(self, instance):
        if not self.login:
            return
        with self.lock:
            host = self.spawn(os.path.join(os.path.dirname(__file__), "host.sh"), self.login, instance.public_ip)
            port = f"p{host.pid}"
            self.inside(host, f"""
                ip link add eth0 type veth peer name {port} netns {self.switch.pid}
                ip addr add {instance.private_ip}/16 dev eth0
                ip link set eth0 up""")
            self.inside(self.switch, f"ip link set {port} master switch up")
            with open(f"{self.login}-{instance.public_ip}", "w") as file:
                file.write(str(host.pid))
            self.running[instance] = host

    def end(self, instance):
        with self.lock:
            host = self.running.pop(instance, None)
        if host:
            host.kill()  # and with it all that runs there
            host.wait()

    def notice(self):
        """A host that has shut itself down ends its instance, where that was asked for."""
        with self.lock:
            off = [instance for instance, host in self.running.items() if host.poll() is not None]
            for instance in off:
                del self.running[instance]
        for instance in off:
            if instance.instance_initiated_shutdown_behavior == "terminate" or self.terminates_itself(instance):
                instance.terminate()
            else:
                instance.stop()

    def terminates_itself(self, instance):
        """Whether the host has asked for that, and a policy of its role allows it."""
        asked = pathlib.Path(self.login).with_name(f"home-{instance.public_ip}") / "state/terminate"
        if not asked.exists():
            return False
        asked.unlink()
        iam, arn = iam_backends["123456789012"]["aws"], (instance.iam_instance_profile or {}).get("Arn")
        roles = [role for profile in iam.instance_profiles.values() if profile.arn == arn for role in profile.roles]
        statements = [x for role in roles for policy in role.policies.values() for x in json.loads(policy)["Statement"]]
        return any(x["Action"] == "ec2:TerminateInstances" and x["Resource"].endswith("/" + instance.id) for x in statements)


HOSTS = Hosts(sys.argv[1] if len(sys.argv) > 1 else "")
terminate_of_moto = Instance.terminate


def terminate(self):
    HOSTS.end(self)
    return terminate_of_moto(self)


def stop(self):
    HOSTS.end(self)
    self.former_ip = self.public_ip
    return stop_of_moto(self)


def start(self):
    """The host has another public address, and the same files."""
    state = start_of_moto(self)
    if HOSTS.login:
        home = pathlib.Path(HOSTS.login).with_name(f"home-{self.public_ip}")
        home.symlink_to(f"home-{self.former_ip}")
        # This machine's boot ID stays, so the files of ttl.sh get another.
        boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip()
        for file in home.glob("state/*"):
            file.write_text(file.read_text().replace(boot, "earlier-boot"))
    HOSTS.boot(self)
    return state


stop_of_moto, start_of_moto = Instance.stop, Instance.start
Instance.terminate, Instance.stop, Instance.start = terminate, stop, start
PLACEMENT = PlacementGroups()
run_instances_of_moto = EC2Response.run_instances
modify_instance_attribute_of_moto = EC2Response.modify_instance_attribute


def create_placement_group(self):
    name = self._get_param("GroupName")
    tags = self._parse_tag_specification("placement-group").get("placement-group", {})
    arn = f"arn:aws:ec2:{self.region}:{self.current_account}:placement-group/{name}"
    return ActionResult({"PlacementGroup": PLACEMENT.create(name, self._get_param("Strategy", "cluster"), tags, arn)})


def describe_placement_groups(self):
    names = self._get_param("GroupNames", [])
    chosen = [PLACEMENT.get(n) for n in names] if names else list(PLACEMENT.groups.values())
    ids = self._get_param("GroupIds", [])
    return ActionResult({"PlacementGroups": [g for g in chosen if not ids or g["GroupId"] in ids]})


def delete_placement_group(self):
    PLACEMENT.delete(self.ec2_backend, self._get_param("GroupName"))
    return ActionResult({})


def run_instances(self):
    group = self._get_param("Placement.GroupName", "")
    if group:
        nics = self._get_param("NetworkInterfaces", [])
        subnet = self._get_param("SubnetId") or nics[0]["SubnetId"]
        PLACEMENT.admit(self.ec2_backend, group, self.ec2_backend.get_subnet(subnet).availability_zone)
    answer = run_instances_of_moto(self)
    for instance in answer.result.instances:
        instance.placement.group_name = group
        # With a public address the groups are those of the interface, and moto
        # leaves them there.
        if not instance.security_groups:
            instance.security_groups = list(instance.nics[0].group_set)
        HOSTS.boot(instance)
    return answer


def modify_instance_attribute(self):
    """moto does not know this attribute, and takes the call for one that removes all groups."""
    behavior = self._get_param("InstanceInitiatedShutdownBehavior.Value")
    if behavior is None:
        return modify_instance_attribute_of_moto(self)
    self.ec2_backend.get_instance(self._get_param("InstanceId")).instance_initiated_shutdown_behavior = behavior
    return ActionResult({})


def description(rule):
    """moto shows that of a rule for addresses only."""
    return rule.ip_range.get("Description") or rule.source_group.get("Description")


EC2Response.create_placement_group = create_placement_group
EC2Response.describe_placement_groups = describe_placement_groups
EC2Response.delete_placement_group = delete_placement_group
EC2Response.run_instances = run_instances
EC2Response.modify_instance_attribute = modify_instance_attribute
SecurityGroupRule.description = property(description)


class Faults:
    """Answers calls that are to fail; the others go on to the application."""

    def __init__(self, application):
        self.application = application
        self.faults = []
        self.met = []
        self.lock = threading.Lock()

    def __call__(self, environ, start_response):
        HOSTS.notice()
        body = environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
        environ["wsgi.input"] = io.BytesIO(body)
        if environ["PATH_INFO"] == "/faults":
            with self.lock:
                if environ["REQUEST_METHOD"] == "PUT":
                    self.faults = json.loads(body)
                    self.met = [0] * len(self.faults)
                text = json.dumps(self.met)
            start_response("200 OK", [("Content-Type", "application/json")])
            return [text.encode()]
        call = dict(urllib.parse.parse_qsl(body.decode("utf-8", "replace")))
        fault = self.fault(call)
        if fault is None:
            return self.application(environ, start_response)
        if fault.get("hold"):
            answer = list(self.application(environ, start_response))
            while fault in self.faults:
                time.sleep(0.05)
            return answer
        error = f"<Error><Code>{escape(fault['code'])}</Code><Message>{escape(fault['message'])}</Message></Error>"
        if call.get("Version") in ("2011-06-15", "2010-05-08"):  # STS and IAM
            text = f"<ErrorResponse>{error}<RequestId>double</RequestId></ErrorResponse>"
        else:
            text = f"<Response><Errors>{error}</Errors><RequestID>double</RequestID></Response>"
        start_response("400 Bad Request", [("Content-Type", "text/xml")])
        return [text.encode()]

    def fault(self, call):
        with self.lock:
            for n, fault in enumerate(self.faults):
                if fault["action"] not in ("*", call.get("Action")):
                    continue
                if any(call.get(key) != value for key, value in fault.get("match", {}).items()):
                    continue
                self.met[n] += 1
                skip = fault.get("skip", 0)
                if skip < self.met[n] <= skip + fault.get("times", float("inf")):
                    return fault
        return None


class Quiet(MotoRequestHandler):
    def log_request(self, *args):
        pass


def main():
    application = Faults(DomainDispatcherApplication(create_backend_app))
    server = make_server("127.0.0.1", 0, application, threaded=True, request_handler=Quiet)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(server.port, flush=True)
    sys.stdin.read()


main()

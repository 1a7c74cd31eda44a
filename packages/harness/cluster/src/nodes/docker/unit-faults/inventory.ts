// Finds the running services of a container node, and the containers that each one runs. Does no I/O.
import { parseShowOutput } from '@corral/units';
import type { UnitProperties } from '@corral/units';
import { findDockerHost, findDockerStarts } from './docker-command.js';
import type { DockerStart } from './docker-command.js';

type Container = { readonly id: string; readonly name: string };

export type Service = {
  readonly name: string;
  readonly invocation: string;
  /** The path of the service's cgroup. Empty if the service has only containers, and no processes of its own. */
  readonly cgroup: string;
  readonly containers: readonly Container[];
};

/**
 * A script that prints the node's services, the cgroup of each process, the containers, and the running
 * `docker` clients.
 *
 * Docker does not record which client started a container, and two units may run the same command. But an
 * attached client has a pending request for /containers/ID/wait, so the script finds the container's ID by
 * searching the client's memory for that path.
 */
export const inventoryScript = String.raw`cd /proc
systemctl show --property=Id,InvocationID,ActiveState,ControlGroup,Environment,ExecStartPre,ExecStart,ExecStartPost '*.service' || exit
echo
${printUnitRecords("ListUnitsByPatterns asas 3 active activating reloading 1 '*.service'", ['ExecStartPre', 'ExecStart', 'ExecStartPost'])}
grep -sHE '^(0:|[0-9]+:name=systemd):' [0-9]*/cgroup
for file in /var/lib/docker/containers/*/config.v2.json; do
  jq -r '"container \({id: .ID, name: .Name[1:], image: .Config.Image})"' "$file"
done
for pid in $(pgrep -x docker); do
  id=$(sed -n 's/-\([0-9a-f]*\) rw-p 00000000 .*/ \1/p' $pid/maps | while read -r start end; do
    dd if=$pid/mem bs=1M iflag=skip_bytes,count_bytes skip=$((0x$start)) count=$((0x$end - 0x$start)) 2>/dev/null |
      tr -s '\0' '\n' | LC_ALL=C grep -aoE -m1 '/containers/[0-9a-f]{64}/wait' && break
  done | head -n1 | cut -d/ -f3)
  jq -Rsr --arg pid $pid --arg id "$id" '"client \({$pid, $id, args: (rtrimstr("\u0000") | split("\u0000"))[1:]})"' $pid/cmdline
done
exit 0`;

type UnitRecord = {
  readonly name: string;
  /** Each command has the program's path, and then its arguments. */
  readonly commands: readonly (readonly string[])[];
  readonly environment: readonly string[];
};
/**
 * A running `docker` client. `id` is the ID of the container that the client is attached to. It is empty if
 * there is none, or if the client's memory cannot be read.
 */
type ClientRecord = { readonly pid: string; readonly id: string; readonly args: readonly string[] };
type ContainerRecord = Container & { readonly image: string };
type Records = {
  readonly unit: UnitRecord;
  readonly client: ClientRecord;
  readonly container: ContainerRecord;
};

/** Parses the output of `inventoryScript`. */
export function parseInventory(output: string): {
  readonly services: readonly Service[];
  readonly unknownContainers: readonly string[];
} {
  const processes = [...output.matchAll(/^(\d+)\/cgroup:\d+:[^:]*:(.*)$/gm)].map(
    ([, pid = '', path = '']) => ({ pid, path: `${path}/` }),
  );
  const clients = readRecords(output, 'client')
    .map(({ pid, id, args }) => ({ pid, id, starts: findDockerStarts(['docker', ...args]) }))
    .filter(({ starts }) => starts.length > 0);
  const units = parseShowOutput(output).flatMap((unit) => {
    const read = (key: string): string => unit.get(key) ?? '';
    if (!['active', 'activating', 'reloading'].includes(read('ActiveState'))) return [];
    const cgroup = read('ControlGroup');
    const unitProcesses = processes.filter(
      ({ path }) => cgroup !== '' && path.startsWith(`${cgroup}/`),
    );
    const unitClients = clients.filter((client) =>
      unitProcesses.some(({ pid }) => pid === client.pid),
    );
    return {
      service: { name: read('Id'), invocation: read('InvocationID'), cgroup },
      hasProcess: unitProcesses.length > 0,
      attachedIds: unitClients.map(({ id }) => id),
      starts: [
        ...listConfiguredStarts(readUnitRecord(output, unit)),
        // If the ID of a `docker` client's container is unknown, find the container by the client's command
        // line. The ID comes from the client's memory, which a node without SYS_PTRACE may be unable to read.
        ...unitClients.flatMap(({ id, starts }) => (id === '' ? starts : [])),
      ],
    };
  });
  const containers = listContainers(output, processes).map(({ image, ...container }) => {
    const matchesContainer = ({ names, imagePrefix = '' }: DockerStart): boolean =>
      names.includes(container.name) && image.startsWith(imagePrefix);
    const owners = clients.some(({ id }) => id === container.id)
      ? units.filter(({ attachedIds }) => attachedIds.includes(container.id))
      : units.filter(({ starts }) => starts.some(matchesContainer));
    return { container, owner: owners.length === 1 ? owners[0] : undefined };
  });
  const listOwned = (unit: (typeof units)[number] | undefined): readonly Container[] =>
    containers.filter(({ owner }) => owner === unit).map(({ container }) => container);
  return {
    services: units
      .filter((unit) => unit.hasProcess || listOwned(unit).length > 0)
      .map((unit) => ({ ...unit.service, containers: listOwned(unit) })),
    unknownContainers: listOwned(undefined).map(({ name }) => name),
  };
}

/**
 * Returns a script that prints the commands in `properties` for each unit that the D-Bus call `listCall`
 * returns. They come from D-Bus, because `systemctl show` prints arguments without their quotes.
 */
export function printUnitRecords(listCall: string, properties: readonly string[]): string {
  return String.raw`bus() { verb=$1; shift; busctl --timeout=5 --json=short $verb org.freedesktop.systemd1 "$@"; }
bus call /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager ${listCall} |
  jq -r '.data[0][] | "\(.[0] | tojson) \(.[6])"' | while read -r name path; do
  values=$(bus get-property $path org.freedesktop.systemd1.Service Environment ${properties.join(' ')}) &&
    printf '%s\n' "$name" "$values"
done | jq -nr 'inputs as $name | [limit(${properties.length + 1}; inputs)] |
  "unit \({$name, environment: (.[0].data // []), commands: [.[1:][].data[] | [.[0]] + .[1][1:]]})"'`;
}

/**
 * Returns the commands and the environment of a unit. The unit's D-Bus record in `output` is preferred
 * to its properties from `systemctl show`, but the record is missing if D-Bus did not respond.
 */
export function readUnitRecord(output: string, unit: UnitProperties): Omit<UnitRecord, 'name'> {
  const id = unit.get('Id');
  return (
    readRecords(output, 'unit').find(({ name }) => name === id) ?? {
      commands: parseSystemctlCommands(unit.text),
      environment: (unit.get('Environment') ?? '').split(' '),
    }
  );
}

function listContainers(
  output: string,
  processes: readonly { readonly pid: string; readonly path: string }[],
): readonly ContainerRecord[] {
  const records = readRecords(output, 'container');
  const findIds = ({ path }: { readonly path: string }) => path.match(/[\da-f]{64}/g) ?? [];
  // Exclude the node's own container. Without a cgroup namespace, its ID appears in every cgroup path.
  const nodeIds = new Set(processes.filter(({ pid }) => pid === '1').flatMap(findIds));
  return [...new Set(processes.flatMap(findIds))]
    .filter((id) => !nodeIds.has(id))
    .map(
      (id) =>
        records.find((record) => record.id === id) ?? { id, name: id.slice(0, 12), image: '' },
    );
}

/** Returns the Docker commands in the unit's file that start a container, except for an attached `docker run`. */
function listConfiguredStarts({
  commands,
  environment,
}: Omit<UnitRecord, 'name'>): readonly DockerStart[] {
  return commands
    .flatMap((argv) => findDockerStarts(argv, findDockerHost(environment)))
    .filter(({ isAttachedRun }) => !isAttachedRun);
}

/** Returns each command in a unit's block of `systemctl show` as one word, which is parsed as a script. */
function parseSystemctlCommands(block: string): UnitRecord['commands'] {
  return [...block.matchAll(/ argv\[\]=(.*?) ; ignore_errors=/gs)].map((match) => match.slice(1));
}

/** Parses the lines that consist of `label` and a JSON value. */
function readRecords<L extends keyof Records>(output: string, label: L): readonly Records[L][] {
  const lines = output.split('\n').filter((line) => line.startsWith(`${label} {`));
  return lines.map((line) => JSON.parse(line.slice(label.length)) as Records[L]);
}

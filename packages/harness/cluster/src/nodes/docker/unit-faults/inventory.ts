// Finds the running services of a container node, and the containers that each one runs. Does no I/O.

type Container = { readonly id: string; readonly name: string };

export type Service = {
  readonly name: string;
  readonly invocation: string;
  /** Empty if the service has only containers. */
  readonly cgroup: string;
  readonly containers: readonly Container[];
};

/**
 * Docker does not record which client started a container, and two units may run the same command.
 * But an attached client has a request for /containers/ID/wait pending, which its heap still holds.
 */
export const inventoryScript = String.raw`cd /proc
systemctl show --property=Id,InvocationID,ActiveState,ControlGroup,ExecStartPre,ExecStart,ExecStartPost '*.service' || exit
echo
grep -sHE '^(0:|[0-9]+:name=systemd):' [0-9]*/cgroup
for file in /var/lib/docker/containers/*/config.v2.json; do jq -r '"container \(.ID) \(.Name)"' "$file"; done
for pid in $(pgrep -x docker); do
  id=$(sed -n 's/-\([0-9a-f]*\) rw-p 00000000 .*/ \1/p' $pid/maps | while read -r start end; do
    dd if=$pid/mem bs=1M iflag=skip_bytes,count_bytes skip=$((0x$start)) count=$((0x$end - 0x$start)) 2>/dev/null |
      tr -s '\0' '\n' | LC_ALL=C grep -aoE -m1 '/containers/[0-9a-f]{64}/wait' && break
  done | head -n1 | cut -d/ -f3)
  printf 'client %s %s %s\n' $pid "$id" "$(tr '\0\n' '  ' <$pid/cmdline)"
done`;

/** Captures the subcommand and its arguments. */
const startPattern =
  /\bdocker(?: +-\S+(?: +(?!run |start |exec )[^-\s]\S*)?)* +(?:container +)?(run|start)( [^;&|\n]*)/g;

/** Parses the output of `inventoryScript`. */
export function parseInventory(output: string): {
  readonly services: readonly Service[];
  readonly unknownContainers: readonly string[];
} {
  const processes = [...output.matchAll(/^(\d+)\/cgroup:\d+:[^:]*:(.*)$/gm)].map(
    ([, pid = '', path = '']) => ({ pid, path: `${path}/` }),
  );
  const clients = [...output.matchAll(/^client (\d+) (\w*) (.*)$/gm)]
    .map(([, pid = '', id = '', command = '']) => ({ pid, id, command }))
    .filter(({ command }) => command.search(startPattern) >= 0);
  const units = output.split('\n\n').flatMap((block) => {
    const read = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(block)?.[1] ?? '';
    if (!['active', 'activating', 'reloading'].includes(read('ActiveState'))) return [];
    const cgroup = read('ControlGroup');
    const own = processes.filter(({ path }) => cgroup !== '' && path.startsWith(`${cgroup}/`));
    const ownClients = clients.filter((client) => own.some(({ pid }) => pid === client.pid));
    return {
      service: { name: read('Id'), invocation: read('InvocationID'), cgroup },
      hasProcess: own.length > 0,
      attachedIds: ownClients.map(({ id }) => id),
      names: [
        ...listContainerNames(block, true),
        // A node without SYS_PTRACE may be unable to read a client's heap.
        ...ownClients.flatMap(({ id, command }) => (id === '' ? listContainerNames(command) : [])),
      ],
    };
  });
  const containers = listContainers(output, processes).map((container) => {
    const owners = clients.some(({ id }) => id === container.id)
      ? units.filter(({ attachedIds }) => attachedIds.includes(container.id))
      : units.filter(({ names }) => names.includes(container.name));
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

function listContainers(
  output: string,
  processes: readonly { readonly pid: string; readonly path: string }[],
): readonly Container[] {
  const findIds = ({ path }: { readonly path: string }) => path.match(/[\da-f]{64}/g) ?? [];
  // Without a cgroup namespace, every path has the ID of the node's own container.
  const nodeIds = new Set(processes.filter(({ pid }) => pid === '1').flatMap(findIds));
  return [...new Set(processes.flatMap(findIds))]
    .filter((id) => !nodeIds.has(id))
    .map((id) => ({
      id,
      name: new RegExp(`^container ${id} /(.*)$`, 'm').exec(output)?.[1] ?? id.slice(0, 12),
    }));
}

/** Returns the names in the `docker run` and `docker start` commands in `text`. */
function listContainerNames(text: string, skipsAttachedRuns = false): readonly string[] {
  return [...text.replaceAll(/["']/g, '').matchAll(startPattern)].flatMap(([, verb, args = '']) => {
    if (verb === 'start') return args.split(' ');
    if (skipsAttachedRuns && !/ (-[it]*d[it]*|--detach(=true)?) /.test(args)) return [];
    return / --name[= ]+(\S+)/.exec(args)?.[1] ?? [];
  });
}

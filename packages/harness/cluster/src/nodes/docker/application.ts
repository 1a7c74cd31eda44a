// Stops the user's units and containers on a container node, empties its disks, and starts them again.
import { posix } from 'node:path';
import { ClusterError } from '@corral/kit';
import { pathsOverlap } from '../../model/mounts/path-overlap.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import { isUserService } from '../../model/reach/user-programs.js';
import type { ApplicationControl } from '../../model/runtime/application.js';
import { currentDataDirs } from '../../model/store-settings/observed-store.js';
import type { ExecResult } from './exec/exec.js';
import { getUserData } from '../../model/plan/cloud-config.js';

type Node = { readonly plan: NodePlan; exec(args: readonly string[]): Promise<ExecResult> };
type Unit = ReadonlyMap<string, string>;

/** fleetd is paused, because stopping it would move its units. The timer resumes it if the daemon dies. */
const listScript = `if systemctl --quiet is-active fleet.service; then
  systemd-run --quiet --collect --unit=corral-resume-fleet --on-active=120 systemctl kill --signal=CONT fleet.service
  systemctl kill --signal=STOP fleet.service
fi
systemctl show --property=Id,ActiveState,Job,MainPID,FragmentPath,Transient,Triggers,UnitFileState,ExecStart \
  '*.service' '*.socket' '*.timer' '*.path' $(ls /etc/systemd/system/multi-user.target.wants)`;

/**
 * Units get only a second, because their data is discarded. Dependencies are ignored, because etcd or
 * Docker may require one of them. Prints the containers that Docker itself would start at a boot.
 */
const stopScript = `stop='systemctl stop --job-mode=ignore-dependencies'
kill_containers() {
  case $(systemctl is-active docker.service) in active | activating) ;; *) return 0 ;; esac
  ids=$(docker ps --quiet) || exit
  [ -n "$ids" ] || return 0
  docker inspect --format '{{if eq .HostConfig.RestartPolicy.Name "always" "unless-stopped"}}{{.Id}}{{end}}' $ids
  docker kill $ids >/dev/null
  while [ -n "$(docker ps --all --quiet --filter status=removing)" ]; do sleep 0.05; done
}
[ $# = 0 ] || $stop --no-block -- "$@"
kill_containers
[ $# != 0 ] || exit 0
while timeout 1 $stop -- "$@"; [ $? = 124 ]; do systemctl kill --signal=KILL -- "$@"; done
systemctl reset-failed -- "$@"
kill_containers
exit 0`;

/**
 * Takes the containers, and then the units. As at a boot, one that fails only shows in the status.
 * fleet's registry is read only for a unit that had finished, or that a test had stopped.
 */
const startScript = String.raw`containers=$1
shift
systemctl kill --signal=CONT fleet.service
systemctl stop corral-resume-fleet.timer
cloudinit='user-cloudinit@var-lib-coreos\x2dinstall-user_data.service'
systemctl reset-failed "$cloudinit"
: >/run/corral-resetting
systemctl restart --job-mode=ignore-dependencies "$cloudinit"
rm /run/corral-resetting
[ -z "$containers" ] || docker start $containers
for unit in $(ls /run/fleet/units); do
  case " $* " in *" $unit "*) continue ;; esac
  [ -n "$targets" ] || targets=$(fleetctl list-unit-files --no-legend --fields=unit,dstate | tr -s '\t' ' ')
  ! printf '%s\n' "$targets" | grep -qxF "$unit launched" || set -- "$@" "$unit"
done
for unit; do systemctl start --no-block -- "$unit"; done
exit 0`;

const containerNamePattern =
  /\bdocker (?:container )?run\b(?![^;]* --rm )[^;]*? --name[= ](\w[\w.-]*) /;

export class ContainerApplication implements ApplicationControl {
  readonly #node: Node;
  readonly #disks: readonly string[];
  #stoppedUnits: readonly string[] = [];
  #stoppedContainers = '';

  constructor(node: Node, disks: readonly string[]) {
    this.#node = node;
    this.#disks = disks;
  }

  async stop(): Promise<void> {
    const units = parseProperties(await this.#run('list the units', listScript)).filter(
      needsRestart,
    );
    // systemd forgets a unit from `systemd-run` when it stops.
    this.#stoppedUnits = [
      ...new Set(units.filter((unit) => unit.get('Transient') !== 'yes').map(getName)),
    ];
    this.#stoppedContainers = await this.#run('stop the units', stopScript, units.map(getName));
    // A stopped container would keep its unit from using the same name again.
    const names = units.flatMap(
      (unit) => containerNamePattern.exec(unit.get('ExecStart') ?? '')?.[1] ?? [],
    );
    if (names.length > 0) await this.#node.exec(['docker', 'rm', '--force', '--volumes', ...names]);
  }

  async emptyDisks(): Promise<void> {
    const { dataDir, walDir = dataDir } = currentDataDirs(this.#node.plan);
    const storeDirs = [dataDir, walDir].map((dir) => posix.resolve('/', dir));
    const paths = this.#disks.filter((path) => !storeDirs.some((dir) => pathsOverlap(dir, path)));
    if (paths.length > 0)
      await this.#run('empty the disks', 'exec /usr/lib/corral/disks empty "$@"', paths);
  }

  async start(): Promise<void> {
    const userData = getUserData(this.#node.plan);
    const configured = userData.kind === 'cloud-config' ? userData.config.units : [];
    // A oneshot unit would run twice if it were started here too.
    const units = this.#stoppedUnits.filter(
      (unit) => !configured.some(({ name, command }) => name === unit && command !== ''),
    );
    const containers = this.#stoppedContainers;
    [this.#stoppedUnits, this.#stoppedContainers] = [[], ''];
    await this.#run('start the units', startScript, [containers, ...units]);
  }

  async #run(action: string, script: string, args: readonly string[] = []): Promise<string> {
    const { code, stdout, stderr } = await this.#node.exec(['sh', '-c', script, 'sh', ...args]);
    if (code === 0) return stdout.trim();
    const reason = stderr.trim() || `exit code ${code}`;
    throw new ClusterError('E_FAILED', `cannot ${action} of ${this.#node.plan.name}: ${reason}`);
  }
}

function parseProperties(text: string): readonly Unit[] {
  return text.split('\n\n').map((block) => {
    const lines = [...block.matchAll(/^(\w+)=(.*)$/gm)];
    return new Map(lines.map(([, key = '', value = '']) => [key, value]));
  });
}

/** An active unit in /usr without a process is a finished step of the node's own boot. */
function needsRestart(unit: Unit): boolean {
  const state = unit.get('ActiveState');
  if (state === 'inactive' && unit.get('Job') === '' && unit.get('UnitFileState') !== 'enabled')
    return false;
  const isPackaged = /^\/(usr\/)?lib\//.test(unit.get('FragmentPath') ?? '');
  if (isPackaged && state === 'active' && Number(unit.get('MainPID') ?? 0) === 0) return false;
  const name = getName(unit);
  if (name.endsWith('.service')) return isUserService(name);
  const [service = ''] = (unit.get('Triggers') ?? '').split(' ');
  return isUserService(service === '' ? name.replace(/\.\w+$/, '.service') : service);
}

function getName(unit: Unit): string {
  return unit.get('Id') ?? '';
}

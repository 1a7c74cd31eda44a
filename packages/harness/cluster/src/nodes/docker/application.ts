// Stops the user's units and containers on a container node, empties its disks, and starts them again.
import { posix } from 'node:path';
import { ClusterError } from '@corral/kit';
import { parseShowOutput } from '@corral/units';
import type { UnitProperties } from '@corral/units';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import { composeScriptPath } from '../../model/plan/compose-plan.js';
import { isUserService, stackServicePattern } from '../../model/reach/user-programs.js';
import type { ApplicationControl, PreservedDir } from '../../model/runtime/application.js';
import { currentDataDirs } from '../../model/store-settings/observed-store.js';
import { planDiskResets } from './disks/reset-plan.js';
import type { DiskResetPlan, DiskUsage } from './disks/reset-plan.js';
import {
  resetDiskScript,
  overwriteInPlaceProgram,
  restoreProgram,
  usageProgram,
} from './disks/reset-scripts.js';
import type { ExecResult } from './exec/exec.js';
import { pinNodeEngine } from './exec/node-engine.js';
import {
  inspectScript,
  parseNamedRuns,
  selectContainerIds,
  startCommandsScript,
} from './unit-faults/named-containers.js';
import { getUserData } from '../../model/plan/cloud-config.js';

type Node = { readonly plan: NodePlan; exec(args: readonly string[]): Promise<ExecResult> };

/**
 * A script that pauses fleetd, and prints the properties of the node's units. fleetd is paused and not
 * stopped, because stopping it would move its units to other nodes. A timer resumes fleetd after two minutes,
 * in case the cluster's daemon dies.
 */
const pauseFleetAndListScript = `if systemctl --quiet is-active fleet.service; then
  systemd-run --quiet --collect --unit=corral-resume-fleet --on-active=120 systemctl kill --signal=CONT fleet.service
  systemctl kill --signal=STOP fleet.service
fi
systemctl show --property=Id,ActiveState,Job,MainPID,FragmentPath,Transient,Triggers,UnitFileState,ExecStart \
  '*.service' '*.socket' '*.timer' '*.path' $(ls /etc/systemd/system/multi-user.target.wants)`;

/**
 * A script that stops the units in its arguments, and kills the node's containers. It prints the IDs of the
 * containers that Docker itself would start at a boot. Units get only a second to stop, because their data is
 * discarded anyway. Dependencies are ignored, because etcd or Docker may require one of the units.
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
 * A script that resumes fleetd, and applies the cloud-config again. Its arguments are the source of
 * `overwriteInPlaceProgram`, and then the path and the owner of each file in `write_files`.
 */
const configureScript = String.raw`systemctl kill --signal=CONT fleet.service
systemctl stop corral-resume-fleet.timer
cloudinit='user-cloudinit@var-lib-coreos\x2dinstall-user_data.service'
program=$1 dropins=/run/systemd/system/$cloudinit.d
shift
rm -f /run/corral-in-place/*
settings=$(perl -e "$program" /run/corral-in-place "$@") || exit
if [ -n "$settings" ]; then
  trap 'rm -f /run/corral-in-place/* "$dropins/corral-in-place.conf"; systemctl daemon-reload' EXIT
  mkdir -p "$dropins" && printf '[Service]\n%s\n' "$settings" >"$dropins/corral-in-place.conf" &&
    systemctl daemon-reload || exit
fi
systemctl reset-failed "$cloudinit"
: >/run/corral-resetting
systemctl restart --job-mode=ignore-dependencies "$cloudinit"
rm /run/corral-resetting`;

/**
 * A script that starts the containers in its first argument, and the units in its other arguments. As at a
 * boot, a failed start is not an error, and shows only in the status. The script also starts the node's other
 * fleet units (which had finished, or which a test had stopped) if their desired state is `launched`. It
 * reads fleet's registry only if such a unit exists.
 */
const startScript = String.raw`containers=$1
shift
[ -z "$containers" ] || docker start $containers
for unit in $(ls /run/fleet/units); do
  case " $* " in *" $unit "*) continue ;; esac
  [ -n "$targets" ] || targets=$(fleetctl list-unit-files --no-legend --fields=unit,dstate | tr -s '\t' ' ')
  ! printf '%s\n' "$targets" | grep -qxF "$unit launched" || set -- "$@" "$unit"
done
for unit; do systemctl start --no-block -- "$unit"; done
exit 0`;

export class ContainerApplication implements ApplicationControl {
  readonly #node: Node;
  readonly #disks: readonly string[];
  #stoppedUnits: readonly string[] = [];
  #stoppedContainers = '';
  #spared: readonly PreservedDir[] = [];

  constructor(node: Node, disks: readonly string[]) {
    this.#node = node;
    this.#disks = disks;
  }

  async checkDisks(): Promise<void> {
    this.#spared = (await this.#planDisks('before-stop')).flatMap(({ spared }) => spared);
  }

  async stop(): Promise<void> {
    const units = parseShowOutput(
      await this.#run('list the units', pauseFleetAndListScript),
    ).filter(needsRestart);
    // Record the units to start again. Transient units (from `systemd-run`) are left out, because systemd
    // forgets them when they stop.
    this.#stoppedUnits = [
      ...new Set(units.filter((unit) => unit.get('Transient') !== 'yes').map(getName)),
    ];
    const services = units
      .filter((unit) => unit.getAll('ExecStart').some((command) => command.includes('docker')))
      .map(getName);
    const runs =
      services.length === 0
        ? []
        : parseNamedRuns(await this.#run('read the units', startCommandsScript, services));
    this.#stoppedContainers = await this.#run('stop the units', stopScript, units.map(getName));
    // Remove the units' named containers. A stopped container keeps its name, so its unit could not create a
    // new container with that name.
    const names = runs.flatMap((run) => run.names);
    if (names.length === 0) return;
    const ids = selectContainerIds(
      await this.#run('list the containers', inspectScript, names),
      runs,
    );
    // This fails harmlessly for a container that Docker is already removing because of `--rm`.
    if (ids.length > 0) await this.#exec('docker rm --force --volumes "$@"', ids);
  }

  async emptyDisks(): Promise<readonly PreservedDir[]> {
    // Plan again, because the units may have changed the mounts while they stopped.
    const plans = await this.#planDisks('after-stop');
    for (const [index, { path, spared, untouched, kept }] of plans.entries()) {
      if (spared.some((data) => data.path === path)) continue;
      await this.#run(`empty the disk ${path}`, 'exec unshare --mount sh -c "$@"', [
        resetDiskScript,
        'sh',
        String(index),
        restoreProgram,
        path,
        ...spared.map((data) => `spare=${data.path.slice(path.length)}`),
        ...untouched.map((file) => `spare=${file.slice(path.length)}`),
        ...kept.map((file) => `keep=${file.slice(path.length)}`),
      ]);
    }
    if (this.#node.plan.compose?.sharedVolumes !== undefined)
      await this.#run('empty the shared volumes', `${composeScriptPath} empty-shared`);
    return plans.flatMap(({ spared }) => spared);
  }

  async start(): Promise<void> {
    const userData = getUserData(this.#node.plan);
    const configuredUnits = userData.kind === 'cloud-config' ? userData.config.units : [];
    // Skip the units for which the cloud-config has a command, because the cloud-config is applied below. A
    // oneshot unit would otherwise run twice.
    const units = this.#stoppedUnits.filter(
      (unit) => !configuredUnits.some(({ name, command }) => name === unit && command !== ''),
    );
    const containers = this.#stoppedContainers;
    [this.#stoppedUnits, this.#stoppedContainers] = [[], ''];
    const files = userData.kind === 'cloud-config' ? userData.config.writeFiles : [];
    try {
      await this.#run('apply the cloud-config', configureScript, [
        overwriteInPlaceProgram,
        ...files.flatMap(({ path, owner }) => [posix.join('/', path), owner]),
      ]);
    } finally {
      await this.#run('start the units', startScript, [containers, ...units]);
    }
  }

  async #planDisks(phase: 'before-stop' | 'after-stop'): Promise<readonly DiskResetPlan[]> {
    if (this.#disks.length === 0) return [];
    const { plan } = this.#node;
    const { dataDir, walDir = dataDir } = currentDataDirs(plan);
    const request = JSON.stringify({
      storeDirs: [dataDir, walDir],
      phase,
      stackServicePattern: stackServicePattern.source,
    });
    const output = await this.#run('inspect the disks', 'exec perl -e "$@"', [
      usageProgram,
      request,
    ]);
    return planDiskResets(
      plan.name,
      JSON.parse(output) as DiskUsage,
      phase === 'after-stop' ? this.#spared : [],
    );
  }

  #exec(script: string, args: readonly string[]): Promise<ExecResult> {
    return this.#node.exec(['sh', '-c', `${pinNodeEngine}\n${script}`, 'sh', ...args]);
  }

  async #run(action: string, script: string, args: readonly string[] = []): Promise<string> {
    const { code, stdout, stderr } = await this.#exec(script, args);
    if (code === 0) return stdout.trim();
    const reason = stderr.trim() || `exit code ${code}`;
    throw new ClusterError('E_FAILED', `cannot ${action} of ${this.#node.plan.name}: ${reason}`);
  }
}

/**
 * Whether a reset must stop the unit and start it again. An active unit from /usr/lib or /lib that has no
 * process is skipped, because it is a finished step of the node's own boot.
 */
function needsRestart(unit: UnitProperties): boolean {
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

function getName(unit: UnitProperties): string {
  return unit.get('Id') ?? '';
}

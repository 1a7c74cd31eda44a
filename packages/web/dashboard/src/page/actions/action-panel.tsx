// The panel that injects and heals faults. It acts on the node or link that is selected in the
// diagram, or on the leader if nothing is selected.
import type { NodeAction, NodeStatus } from '@corral/cluster';
import { formatFaultLabel } from '@corral/cluster/events';
import {
  clientEndpoint,
  describeDataReport,
  formatMiss,
  getAffectedNodes,
  nodeFaultKinds,
} from '@corral/check/faults';
import { select, selection } from '../diagram/selection.js';
import { Button, CopyableCommand, ErrorMessage } from '../common/components.js';
import { now, clusterState } from '../common/state.js';
import { findNodeConditions, describeRole } from '../format/condition.js';
import { formatDuration, formatRemaining } from '../format/time.js';
import { formatCommand } from './command.js';
import { performAction, actionError } from './perform-action.js';
import { DurationSelect, faultDurationMs } from './duration-select.js';
import { FaultButtons, FaultRows } from './fault-buttons.js';
import { LinkTargetSelect } from './link-target-select.js';
import { LinkForm } from './link-form.js';
import { steps } from './steps.js';

/** Long enough for applications to notice that there is no leader. */
const defaultOutageMs = 5_000;

export function ActionPanel() {
  const cluster = clusterState.value;
  if (cluster === null) return null;
  const { nodes } = cluster.status;
  const selected = selection.value;
  const node =
    selected?.kind === 'node' ? nodes.find(({ name }) => name === selected.name) : undefined;
  return (
    <section class="card orders" aria-label="Inject and heal faults">
      {selected?.kind === 'link' ? (
        <LinkForm key={selected.from} from={selected.from} to={selected.to} />
      ) : selected?.name === clientEndpoint && node === undefined ? (
        <ClientActions />
      ) : node === undefined ? (
        <LeaderActions />
      ) : (
        <NodeActions node={node} />
      )}
      <DurationSelect />
      <ErrorMessage error={actionError.value} />
      <LastCommand />
      <FaultList />
    </section>
  );
}

function LeaderActions() {
  const leader = clusterState.value?.status.leader ?? null;
  const outageMs = faultDurationMs.value ?? defaultOutageMs;
  return (
    <>
      <h2>Inject a fault</h2>
      <div class="buttons">
        <Button
          variant="main"
          disabled={leader === null}
          onPress={() => leader !== null && kill(leader)}
        >
          Kill the leader
        </Button>
        <Button disabled={leader === null} onPress={() => leader !== null && isolate(leader)}>
          Isolate the leader
        </Button>
        <Button
          disabled={leader === null}
          onPress={() =>
            performAction({ kind: 'fault', spec: { kind: 'no-leader' }, forMs: outageMs })
          }
        >
          No leader for {formatDuration(outageMs)}
        </Button>
      </div>
      <p class="aside">
        Select a node in the diagram, or drag from one node to another to select their link.
      </p>
    </>
  );
}

function NodeActions({ node }: { readonly node: NodeStatus }) {
  const cluster = clusterState.value;
  const { name, state } = node;
  const condition =
    cluster === null ? undefined : findNodeConditions(cluster, now.peek()).get(name);
  const isRunning = state === 'running';
  const hasFault = cluster?.faults.some(({ spec }) => getAffectedNodes(spec).includes(name));
  const createActionHandler = (action: NodeAction) => () =>
    performAction({ kind: 'act', node: name, action });
  return (
    <>
      <div class="title">
        <h2>{name}</h2>
        <p class="aside">{condition ?? describeRole(node)}</p>
        <Button variant="quiet" label="Clear selection" onPress={() => select(null)}>
          ✕
        </Button>
      </div>
      <div class="buttons">
        <FaultButtons kinds={nodeFaultKinds} target={{ node: name }} disabled={!isRunning} />
        <Button disabled={!isRunning} onPress={() => isolate(name)}>
          Isolate
        </Button>
        <Button
          disabled={hasFault !== true}
          onPress={() => performAction({ kind: 'heal', target: { node: name } })}
        >
          Heal
        </Button>
      </div>
      <FaultRows kinds={nodeFaultKinds} target={{ node: name }} disabled={!isRunning} />
      <div class="buttons">
        {isRunning ? (
          <Button onPress={createActionHandler('stop')}>Stop</Button>
        ) : (
          <Button onPress={createActionHandler('start')}>Start</Button>
        )}
        <Button disabled={!isRunning} onPress={createActionHandler('restart')}>
          Restart
        </Button>
        <Button disabled={!isRunning} onPress={createActionHandler('reboot')}>
          Reboot
        </Button>
      </div>
      <LinkTargetSelect from={name} />
    </>
  );
}

/**
 * The actions for `client`, the diagram node that represents the applications on the host. Only
 * link faults apply to it.
 */
function ClientActions() {
  const faults = clusterState.value?.faults ?? [];
  const hasFault = faults.some(
    ({ spec }) =>
      'links' in spec &&
      spec.links.some(({ from, to }) => from === clientEndpoint || to === clientEndpoint),
  );
  return (
    <>
      <div class="title">
        <h2>{clientEndpoint}</h2>
        <p class="aside">applications on this machine</p>
        <Button variant="quiet" label="Clear selection" onPress={() => select(null)}>
          ✕
        </Button>
      </div>
      <div class="buttons">
        <Button onPress={() => isolate(clientEndpoint)}>Isolate</Button>
        <Button
          disabled={!hasFault}
          onPress={() => performAction({ kind: 'heal', target: { node: clientEndpoint } })}
        >
          Heal
        </Button>
      </div>
      <LinkTargetSelect from={clientEndpoint} />
    </>
  );
}

function kill(node: string): Promise<void> {
  return performAction({
    kind: 'fault',
    spec: { kind: 'kill', node },
    forMs: faultDurationMs.value,
  });
}

function isolate(node: string): Promise<void> {
  const { nodes } = clusterState.value?.status ?? { nodes: [] };
  const others = nodes.map(({ name }) => name).filter((name) => name !== node);
  return performAction({ kind: 'isolate', node, others, forMs: faultDurationMs.value });
}

function LastCommand() {
  const lastStep = steps.value.at(-1);
  const name = clusterState.value?.status.name;
  if (lastStep === undefined || name === undefined) return null;
  return <CopyableCommand title="Equivalent command" text={formatCommand(lastStep.order, name)} />;
}

/** `corral fault ls` and the timeline show the faults beyond this limit. */
const visibleFaultsMax = 8;

function FaultList() {
  const { faults } = clusterState.value ?? { faults: [] };
  if (faults.length === 0) return null;
  return (
    <div>
      <h3>Active faults</h3>
      <ul class="faults">
        {faults.slice(0, visibleFaultsMax).map(({ id, spec, until, reach, ...report }) => (
          <li key={id}>
            <span>{formatFaultLabel(spec)}</span>
            {until !== null && (
              <span class="aside">{formatRemaining(Date.parse(until), now.value)} left</span>
            )}
            <Button
              variant="quiet"
              label={`Heal: ${formatFaultLabel(spec)}`}
              onPress={() => performAction({ kind: 'heal', target: { id } })}
            >
              Heal
            </Button>
            {reach !== undefined && <p class="aside">Reached {reach.reached.join('; ')}</p>}
            {(report.losses ?? report.damage) !== undefined && (
              <p class="aside">{describeDataReport(report)}</p>
            )}
            {reach?.missed
              .filter(({ isInResult }) => isInResult !== true)
              .map((miss) => (
                <p key={miss.message} class="missed">
                  Warning: {formatMiss(miss)}
                </p>
              ))}
          </li>
        ))}
      </ul>
      {faults.length > visibleFaultsMax && (
        <p class="aside">and {faults.length - visibleFaultsMax} more</p>
      )}
    </div>
  );
}

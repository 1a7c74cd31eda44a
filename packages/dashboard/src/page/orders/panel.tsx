// The panel that injects and heals faults. It acts on the node or link that is selected in the
// diagram, or on the leader if nothing is selected.
import type { NodeAction, NodeStatus } from '@corral/cluster';
import { faultTitle } from '@corral/cluster/words';
import { client, nodeFaultKinds, nodeFaults, nodesOf } from '@corral/trials/faults';
import type { NodeFaultKind } from '@corral/trials/faults';
import { select, selection } from '../picture/selection.js';
import { Button, Command, ErrorLine } from '../common/pieces.js';
import { now, standing } from '../common/state.js';
import { conditionsOf, roleOf } from '../words/condition.js';
import { duration, restOf } from '../words/time.js';
import { commandOf } from './command.js';
import { give, refusal } from './give.js';
import { Lasting, forMs } from './lasting.js';
import { LinkEnd } from './link-end.js';
import { LinkForm } from './link-form.js';
import { steps } from './steps.js';

/** The default duration of a leader outage. Long enough for applications to notice. */
const defaultOutageMs = 5_000;

export function OrderPanel() {
  const cluster = standing.value;
  if (cluster === null) return null;
  const { nodes } = cluster.status;
  const selected = selection.value;
  const node =
    selected?.kind === 'node' ? nodes.find(({ name }) => name === selected.name) : undefined;
  return (
    <section class="card orders" aria-label="Inject and heal faults">
      {selected?.kind === 'link' ? (
        <LinkForm key={selected.from} from={selected.from} to={selected.to} />
      ) : selected?.name === client && node === undefined ? (
        <ClientActions />
      ) : node === undefined ? (
        <LeaderActions />
      ) : (
        <NodeActions node={node} />
      )}
      <Lasting />
      <ErrorLine error={refusal.value} />
      <LastCommand />
      <FaultList />
    </section>
  );
}

function LeaderActions() {
  const leader = standing.value?.status.leader ?? null;
  const outageMs = forMs.value ?? defaultOutageMs;
  return (
    <>
      <h2>Inject a fault</h2>
      <div class="buttons">
        <Button
          look="main"
          disabled={leader === null}
          onPress={() => leader !== null && injectNodeFault('kill', leader)}
        >
          Kill the leader
        </Button>
        <Button disabled={leader === null} onPress={() => leader !== null && isolate(leader)}>
          Isolate the leader
        </Button>
        <Button
          disabled={leader === null}
          onPress={() => give({ kind: 'fault', spec: { kind: 'no-leader' }, forMs: outageMs })}
        >
          No leader for {duration(outageMs)}
        </Button>
      </div>
      <p class="aside">
        Select a node in the diagram, or drag from one node to another to select their link.
      </p>
    </>
  );
}

function NodeActions({ node }: { readonly node: NodeStatus }) {
  const cluster = standing.value;
  const { name, state } = node;
  const condition = cluster === null ? undefined : conditionsOf(cluster, now.peek()).get(name);
  const isRunning = state === 'running';
  const hasFault = cluster?.faults.some(({ spec }) => nodesOf(spec).includes(name));
  const createActionHandler = (action: NodeAction) => () =>
    give({ kind: 'act', node: name, action });
  return (
    <>
      <div class="title">
        <h2>{name}</h2>
        <p class="aside">{condition ?? roleOf(node)}</p>
        <Button look="quiet" label="Clear selection" onPress={() => select(null)}>
          ✕
        </Button>
      </div>
      <div class="buttons">
        {nodeFaultKinds
          .filter((kind) => nodeFaults[kind].button !== undefined)
          .map((kind) => (
            <Button key={kind} disabled={!isRunning} onPress={() => injectNodeFault(kind, name)}>
              {nodeFaults[kind].button}
            </Button>
          ))}
        <Button disabled={!isRunning} onPress={() => isolate(name)}>
          Isolate
        </Button>
        <Button
          disabled={hasFault !== true}
          onPress={() => give({ kind: 'heal', target: { node: name } })}
        >
          Heal
        </Button>
      </div>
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
      <LinkEnd from={name} />
    </>
  );
}

/**
 * The actions for `clientEndpoint`, which stands for the applications on the host. Only link faults
 * apply to it.
 */
function ClientActions() {
  const faults = standing.value?.faults ?? [];
  const hasFault = faults.some(
    ({ spec }) =>
      'links' in spec && spec.links.some(({ from, to }) => from === client || to === client),
  );
  return (
    <>
      <div class="title">
        <h2>{client}</h2>
        <p class="aside">applications on this machine</p>
        <Button look="quiet" label="Clear selection" onPress={() => select(null)}>
          ✕
        </Button>
      </div>
      <div class="buttons">
        <Button onPress={() => isolate(client)}>Isolate</Button>
        <Button
          disabled={!hasFault}
          onPress={() => give({ kind: 'heal', target: { node: client } })}
        >
          Heal
        </Button>
      </div>
      <LinkEnd from={client} />
    </>
  );
}

function injectNodeFault(kind: NodeFaultKind, node: string): Promise<void> {
  return give({ kind: 'fault', spec: { kind, node }, forMs: forMs.value });
}

function isolate(node: string): Promise<void> {
  const { nodes } = standing.value?.status ?? { nodes: [] };
  const others = nodes.map(({ name }) => name).filter((name) => name !== node);
  return give({ kind: 'isolate', node, others, forMs: forMs.value });
}

/** Shows the CLI command that is equivalent to the last action. */
function LastCommand() {
  const lastStep = steps.value.at(-1);
  const name = standing.value?.status.name;
  if (lastStep === undefined || name === undefined) return null;
  return <Command title="Equivalent command" text={commandOf(lastStep.order, name)} />;
}

/** `corral fault ls` and the timeline show the faults beyond this limit. */
const visibleFaultsMax = 8;

/** Lists the active faults, each with a Heal button. */
function FaultList() {
  const { faults } = standing.value ?? { faults: [] };
  if (faults.length === 0) return null;
  return (
    <div>
      <h3>Active faults</h3>
      <ul class="faults">
        {faults.slice(0, visibleFaultsMax).map(({ id, spec, until }) => (
          <li key={id}>
            <span>{faultTitle(spec)}</span>
            {until !== null && (
              <span class="aside">{restOf(Date.parse(until), now.value)} left</span>
            )}
            <Button
              look="quiet"
              label={`Heal: ${faultTitle(spec)}`}
              onPress={() => give({ kind: 'heal', target: { id } })}
            >
              Heal
            </Button>
          </li>
        ))}
      </ul>
      {faults.length > visibleFaultsMax && (
        <p class="aside">and {faults.length - visibleFaultsMax} more</p>
      )}
    </div>
  );
}

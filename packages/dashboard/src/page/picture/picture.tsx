// The cluster diagram. Clicking selects a node, and dragging from one node to another selects their
// link.
import type { NodeStatus } from '@corral/cluster';
import { committedOf } from '@corral/cluster/status';
import { useSignal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { useMemo, useRef } from 'preact/hooks';
import { useSize } from '../common/pieces.js';
import { now, standing } from '../common/state.js';
import { conditionsOf } from '../words/condition.js';
import { layoutOf } from './layout.js';
import type { Place } from './layout.js';
import { brokenLinks } from './links.js';
import { BrokenWire, Wire } from './link-line.js';
import { ClientShape, NodeShape } from './node-shape.js';
import { endsOf, isSelected, select, selection } from './selection.js';

/** In a larger cluster, only faulty links and the links of the selected node are drawn. */
const allLinksMax = 12;
const labelledMax = 12;

type Drawn = { readonly from: string; readonly to: Place };

export function Picture() {
  const frame = useRef<HTMLDivElement>(null);
  const width = useSize(frame, 'clientWidth');
  return (
    <div class="picture" ref={frame}>
      {width.value > 0 && <Nodes width={width.value} />}
    </div>
  );
}

function Nodes({ width }: { readonly width: number }) {
  const line = useSignal<Drawn | null>(null);
  const known = standing.value;
  const { nodes } = known?.status ?? { nodes: [] };
  const names = (role: NodeStatus['role']): readonly string[] =>
    nodes.filter((node) => node.role === role).map(({ name }) => name);
  const ends = endsOf(known?.status);
  const clients = ends.slice(nodes.length);
  const { height, places } = useMemo(
    () => layoutOf(names('central'), [...clients, ...names('worker')], width),
    [ends.join(' '), width],
  );
  if (known === null) return null;
  const conditions = conditionsOf(known, now.peek());
  const committed = committedOf(nodes);
  const chosen = selection.value;
  const start = line.value === null ? undefined : places.get(line.value.from);

  return (
    <svg width={width} height={height} {...drawing(line)}>
      <Links places={places} />
      {line.value !== null && start !== undefined && (
        <line class="drawn" x1={start.x} y1={start.y} x2={line.value.to.x} y2={line.value.to.y} />
      )}
      <g
        role="listbox"
        aria-label="Nodes"
        tabindex={0}
        aria-activedescendant={chosen?.kind === 'node' ? `node-${chosen.name}` : undefined}
        onKeyDown={(event) => stepOn(event, ends)}
      >
        {nodes.map((node) => (
          <NodeShape
            key={node.name}
            node={node}
            place={places.get(node.name) ?? { x: 0, y: 0 }}
            condition={conditions.get(node.name) ?? 'well'}
            lag={lagOf(node, committed)}
            isSelected={isSelected(node.name)}
          />
        ))}
        {clients.map((name) => (
          <ClientShape
            key={name}
            name={name}
            place={places.get(name) ?? { x: 0, y: 0 }}
            isSelected={isSelected(name)}
          />
        ))}
      </g>
    </svg>
  );
}

/** Arrow keys select the next or previous node, and Escape clears the selection. */
function stepOn(event: KeyboardEvent, ends: readonly string[]): void {
  const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
  if (event.key === 'Escape') select(null);
  if (step === undefined) return;
  event.preventDefault();
  const chosen = selection.value;
  const index = chosen?.kind === 'node' ? ends.indexOf(chosen.name) : -1;
  const start = index < 0 && step < 0 ? 0 : index;
  const name = ends[(start + step + ends.length) % ends.length];
  if (name !== undefined) select({ kind: 'node', name });
}

/** Returns pointer handlers that draw a line from the node where a drag starts, until the pointer is released. */
function drawing(line: Signal<Drawn | null>) {
  return {
    onPointerDown(event: PointerEvent): void {
      const from = nodeAt(event);
      if (from === undefined || event.button !== 0) return;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      line.value = { from, to: placeOf(event) };
    },
    onPointerMove(event: PointerEvent): void {
      if (line.value !== null) line.value = { ...line.value, to: placeOf(event) };
    },
    onPointerUp(event: PointerEvent): void {
      const { from } = line.value ?? {};
      line.value = null;
      const to = nodeAt(event);
      if (from === undefined || to === undefined) return;
      select(from === to ? { kind: 'node', name: to } : { kind: 'link', from, to });
    },
    onPointerCancel(): void {
      line.value = null;
    },
  };
}

function placeOf({ clientX, clientY, currentTarget }: PointerEvent): Place {
  const { left, top } = (currentTarget as Element).getBoundingClientRect();
  return { x: clientX - left, y: clientY - top };
}

function lagOf({ raft }: NodeStatus, committed: number): number | null {
  return raft === null || raft.role === 'leader' ? null : Math.max(0, committed - raft.applied);
}

function nodeAt({ clientX, clientY }: PointerEvent): string | undefined {
  const found = document.elementFromPoint(clientX, clientY)?.closest('[data-node]');
  return found?.getAttribute('data-node') ?? undefined;
}

function Links({ places }: { readonly places: ReadonlyMap<string, Place> }) {
  const { status, faults } = standing.value ?? { status: { nodes: [] }, faults: [] };
  const central = status.nodes.flatMap(({ name, role }) => (role === 'central' ? [name] : []));
  const broken = brokenLinks(faults, central);
  const hidden = new Set(broken.flatMap(({ from, to }) => [`${from}>${to}`, `${to}>${from}`]));
  const chosen = selection.value;
  const isDrawn = (a: NodeStatus, b: NodeStatus): boolean => {
    if (hidden.has(`${a.name}>${b.name}`)) return false;
    if (a.role === 'worker' && b.role === 'worker') return false;
    if (status.nodes.length <= allLinksMax) return true;
    return chosen?.kind === 'node' && [a.name, b.name].includes(chosen.name);
  };
  const place = (name: string): Place => places.get(name) ?? { x: 0, y: 0 };
  return (
    <g>
      {status.nodes.flatMap((a, index) =>
        status.nodes
          .slice(index + 1)
          .filter((b) => isDrawn(a, b))
          .map((b) => <Wire key={`${a.name}>${b.name}`} a={place(a.name)} b={place(b.name)} />),
      )}
      {broken.map((link) => (
        <BrokenWire
          key={`${link.from}>${link.to}`}
          link={link}
          from={place(link.from)}
          to={place(link.to)}
          isLabelled={broken.length <= labelledMax}
        />
      ))}
    </g>
  );
}

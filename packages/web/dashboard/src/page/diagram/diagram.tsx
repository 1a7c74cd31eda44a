// The cluster diagram. Clicking selects a node, and dragging from one node to another selects their
// link.
import type { NodeStatus } from '@corral/cluster';
import { commitIndexOf, currentRole, isCentral } from '@corral/cluster/status';
import { useSignal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { useMemo, useRef } from 'preact/hooks';
import { useSize } from '../common/components.js';
import { now, clusterState } from '../common/state.js';
import { findNodeConditions } from '../format/condition.js';
import { computeLayout } from './layout.js';
import type { Point } from './layout.js';
import { findFaultyLinks } from './faulty-links.js';
import { FaultyLinkLine, LinkLine } from './link-line.js';
import { ClientShape, NodeShape } from './node-shape.js';
import { listLinkEndpoints, isSelected, select, selection } from './selection.js';

/** In a cluster with more nodes than this, only faulty links and the links of the selected node are drawn. */
const fullMeshNodesMax = 12;
const labeledLinksMax = 12;

type DragLine = { readonly from: string; readonly to: Point };

export function Diagram() {
  const container = useRef<HTMLDivElement>(null);
  const width = useSize(container, 'clientWidth');
  return (
    <div class="picture" ref={container}>
      {width.value > 0 && <Nodes width={width.value} />}
    </div>
  );
}

function Nodes({ width }: { readonly width: number }) {
  const dragLine = useSignal<DragLine | null>(null);
  const cluster = clusterState.value;
  const { nodes } = cluster?.status ?? { nodes: [] };
  const namesWithRole = (role: NodeStatus['role']): readonly string[] =>
    nodes.filter((node) => currentRole(node) === role).map(({ name }) => name);
  const endpoints = listLinkEndpoints(cluster?.status);
  const clients = endpoints.slice(nodes.length);
  const { height, positions } = useMemo(
    () => computeLayout(namesWithRole('central'), [...clients, ...namesWithRole('worker')], width),
    [endpoints.join(' '), width],
  );
  if (cluster === null) return null;
  const conditions = findNodeConditions(cluster, now.peek());
  const committed = commitIndexOf(nodes);
  const selected = selection.value;
  const start = dragLine.value === null ? undefined : positions.get(dragLine.value.from);

  return (
    <svg width={width} height={height} {...createDragHandlers(dragLine)}>
      <Links positions={positions} />
      {dragLine.value !== null && start !== undefined && (
        <line
          class="drawn"
          x1={start.x}
          y1={start.y}
          x2={dragLine.value.to.x}
          y2={dragLine.value.to.y}
        />
      )}
      <g
        role="listbox"
        aria-label="Nodes"
        tabindex={0}
        aria-activedescendant={selected?.kind === 'node' ? `node-${selected.name}` : undefined}
        onKeyDown={(event) => handleSelectionKey(event, endpoints)}
      >
        {nodes.map((node) => (
          <NodeShape
            key={node.name}
            node={node}
            position={positions.get(node.name) ?? { x: 0, y: 0 }}
            condition={conditions.get(node.name) ?? 'well'}
            lag={computeLag(node, committed)}
            isSelected={isSelected(node.name)}
          />
        ))}
        {clients.map((name) => (
          <ClientShape
            key={name}
            name={name}
            position={positions.get(name) ?? { x: 0, y: 0 }}
            isSelected={isSelected(name)}
          />
        ))}
      </g>
    </svg>
  );
}

function handleSelectionKey(event: KeyboardEvent, endpoints: readonly string[]): void {
  const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
  if (event.key === 'Escape') select(null);
  if (step === undefined) return;
  event.preventDefault();
  const selected = selection.value;
  const index = selected?.kind === 'node' ? endpoints.indexOf(selected.name) : -1;
  const start = index < 0 && step < 0 ? 0 : index;
  const name = endpoints[(start + step + endpoints.length) % endpoints.length];
  if (name !== undefined) select({ kind: 'node', name });
}

function createDragHandlers(dragLine: Signal<DragLine | null>) {
  return {
    onPointerDown(event: PointerEvent): void {
      const from = findNodeUnderPointer(event);
      if (from === undefined || event.button !== 0) return;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      dragLine.value = { from, to: getPointerPosition(event) };
    },
    onPointerMove(event: PointerEvent): void {
      if (dragLine.value !== null)
        dragLine.value = { ...dragLine.value, to: getPointerPosition(event) };
    },
    onPointerUp(event: PointerEvent): void {
      const { from } = dragLine.value ?? {};
      dragLine.value = null;
      const to = findNodeUnderPointer(event);
      if (from === undefined || to === undefined) return;
      select(from === to ? { kind: 'node', name: to } : { kind: 'link', from, to });
    },
    onPointerCancel(): void {
      dragLine.value = null;
    },
  };
}

function getPointerPosition({ clientX, clientY, currentTarget }: PointerEvent): Point {
  const { left, top } = (currentTarget as Element).getBoundingClientRect();
  return { x: clientX - left, y: clientY - top };
}

function computeLag({ raft }: NodeStatus, committed: number): number | null {
  return raft === null || raft.role === 'leader' ? null : Math.max(0, committed - raft.applied);
}

function findNodeUnderPointer({ clientX, clientY }: PointerEvent): string | undefined {
  const element = document.elementFromPoint(clientX, clientY)?.closest('[data-node]');
  return element?.getAttribute('data-node') ?? undefined;
}

function Links({ positions }: { readonly positions: ReadonlyMap<string, Point> }) {
  const { status, faults } = clusterState.value ?? { status: { nodes: [] }, faults: [] };
  const central = status.nodes.filter(isCentral).map(({ name }) => name);
  const faultyLinks = findFaultyLinks(faults, central);
  const faultyLinkKeys = new Set(
    faultyLinks.flatMap(({ from, to }) => [`${from}>${to}`, `${to}>${from}`]),
  );
  const selected = selection.value;
  const isVisible = (a: NodeStatus, b: NodeStatus): boolean => {
    if (faultyLinkKeys.has(`${a.name}>${b.name}`)) return false;
    if (a.removed === true || b.removed === true) return false;
    if (!isCentral(a) && !isCentral(b)) return false;
    if (status.nodes.length <= fullMeshNodesMax) return true;
    return selected?.kind === 'node' && [a.name, b.name].includes(selected.name);
  };
  const getPosition = (name: string): Point => positions.get(name) ?? { x: 0, y: 0 };
  return (
    <g>
      {status.nodes.flatMap((a, index) =>
        status.nodes
          .slice(index + 1)
          .filter((b) => isVisible(a, b))
          .map((b) => (
            <LinkLine key={`${a.name}>${b.name}`} a={getPosition(a.name)} b={getPosition(b.name)} />
          )),
      )}
      {faultyLinks.map((link) => (
        <FaultyLinkLine
          key={`${link.from}>${link.to}`}
          link={link}
          from={getPosition(link.from)}
          to={getPosition(link.to)}
          showLabel={faultyLinks.length <= labeledLinksMax}
        />
      ))}
    </g>
  );
}

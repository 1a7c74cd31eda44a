// Draws one node of the cluster diagram. The shape shows the node's role, and an icon and label
// show any problem.
import type { NodeStatus } from '@corral/cluster';
import { isCentral } from '@corral/cluster/status';
import { describeRole } from '../format/condition.js';
import type { Condition } from '../format/condition.js';
import type { Point } from './layout.js';

type NodeShapeProps = {
  readonly node: NodeStatus;
  readonly position: Point;
  readonly condition: Condition;
  /** How many log entries the node is behind the leader. Null for the leader itself, or if unknown. */
  readonly lag: number | null;
  readonly isSelected: boolean;
};

const hexagon = 'M0-31 27-15.5V15.5L0 31-27 15.5V-15.5Z';
const warningIcon = 'M0-4V1M0 4V4.2';
const conditionIcons: Readonly<Partial<Record<Condition, string>>> = {
  killed: 'M-3.5-3.5 3.5 3.5M3.5-3.5-3.5 3.5',
  paused: 'M-2.5-4V4M2.5-4V4',
  stopped: 'M-3-3H3V3H-3Z',
  'cut off': 'M-5 0H-2M2 0H5',
  'slow to respond': 'M0-4V0H3',
  waiting: 'M0-4V0H3',
  unresponsive: warningIcon,
  unreachable: warningIcon,
  unchecked: warningIcon,
  impaired: warningIcon,
  damaged: warningIcon,
  removed: 'M-4 0H4',
  'disk full': warningIcon,
  'disk read-only': warningIcon,
  'disk stalled': warningIcon,
  'disk failed': warningIcon,
};

export function NodeShape({ node, position, condition, lag, isSelected }: NodeShapeProps) {
  const { name, raft } = node;
  const isLeader = raft?.role === 'leader' && condition !== 'cut off';
  const isWorker = !isCentral(node);
  const icon = conditionIcons[condition];
  const conditionClass = condition.replaceAll(' ', '-');
  const lines = formatCaption(node, condition, lag);
  return (
    <g
      id={`node-${name}`}
      class={`node ${conditionClass} ${isLeader ? 'leader' : ''}`}
      transform={`translate(${position.x} ${position.y})`}
      role="option"
      aria-selected={isSelected}
      aria-label={[name, ...lines].join(' ')}
      data-node={name}
    >
      {isLeader ? (
        <path class="body" d={hexagon} />
      ) : isWorker ? (
        <rect class="body" x={-28} y={-16} width={56} height={32} rx={6} />
      ) : (
        <circle class="body" r={25} />
      )}
      {/* Trailing spaces keep the labels apart for tools that read the page's text. */}
      <text class="name" dy="0.35em">
        {`${name} `}
      </text>
      {icon !== undefined && (
        <g class="sign" transform={isWorker ? 'translate(26 -14)' : 'translate(19 -19)'}>
          <circle r={9} />
          <path d={icon} />
        </g>
      )}
      {lines.map((line, index) => (
        <text
          key={index}
          class={index === 0 ? 'state' : 'log'}
          y={(isWorker ? 31 : 47) + index * 16}
        >
          {`${line} `}
        </text>
      ))}
    </g>
  );
}

type ClientShapeProps = Pick<NodeShapeProps, 'position' | 'isSelected'> & { readonly name: string };

/** Draws the `client` box, which represents the applications on the host. */
export function ClientShape({ name, position, isSelected }: ClientShapeProps) {
  return (
    <g
      id={`node-${name}`}
      class="node client"
      transform={`translate(${position.x} ${position.y})`}
      role="option"
      aria-selected={isSelected}
      aria-label={`${name} local apps`}
      data-node={name}
    >
      <rect class="body" x={-28} y={-16} width={56} height={32} rx={16} />
      <text class="name" dy="0.35em">
        {`${name} `}
      </text>
      <text class="state" y={31}>
        local apps
      </text>
    </g>
  );
}

function formatCaption(
  node: NodeStatus,
  condition: Condition,
  lag: number | null,
): readonly string[] {
  const { raft } = node;
  const state = condition === 'well' ? describeRole(node) : condition;
  if (!isCentral(node) || raft === null) return [state];
  const lagText = lag === null || lag === 0 ? '' : ` · ${lag.toLocaleString('en')} behind`;
  const indexText = `index ${raft.applied.toLocaleString('en')}${lagText}`;
  return [`${state} · term ${raft.term}`, indexText];
}

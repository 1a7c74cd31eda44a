// The logs panel, which shows formatted live log lines of all or selected nodes.
import { shellQuote } from '@corral/kit/page';
import { useSignal } from '@preact/signals';
import type { ReadonlySignal, Signal } from '@preact/signals';
import { Button, ErrorMessage } from '../../common/components.js';
import { clusterState } from '../../common/state.js';
import { formatCorralCommand } from '../corral-command.js';
import { bufferedLinesMax } from './log-buffer.js';
import type { LogBuffer } from './log-buffer.js';
import { useLogs } from './use-logs.js';
import { LineList } from './line-list.js';

const etcdUnit = 'etcd2.service';

export function LogsPanel() {
  const nodes = useSignal<readonly string[]>([]);
  const unit = useSignal(etcdUnit);
  const filter = useSignal('');
  const isPaused = useSignal(false);
  const allNodes = clusterState.value?.status.nodes.map(({ name }) => name) ?? [];
  // Ignore selected nodes that have since been removed from the cluster.
  const selected = nodes.value.filter((name) => allNodes.includes(name));
  const { lines, pendingCount, streamError } = useLogs(
    { nodes: selected, unit: unit.value },
    isPaused,
  );
  return (
    <div class="panel">
      <div class="tools">
        <NodeFilter
          allNodes={allNodes}
          selected={selected}
          onChange={(names) => (nodes.value = names)}
        />
        <UnitSelect unit={unit} />
        <input
          type="search"
          aria-label="Filter lines by words"
          placeholder="Filter …"
          spellcheck={false}
          value={filter.value}
          onInput={(event) => (filter.value = event.currentTarget.value)}
        />
        <Button pressed={isPaused.value} onPress={() => (isPaused.value = !isPaused.value)}>
          {isPaused.value && pendingCount.value > 0 ? `Pause (${pendingCount.value} new)` : 'Pause'}
        </Button>
      </div>
      <ErrorMessage error={streamError.value} />
      <LimitNotice lines={lines} unit={unit.value} />
      <LineList lines={lines} filter={filter} isConnected={streamError.value === null} />
    </div>
  );
}

type LimitNoticeProps = { readonly lines: ReadonlySignal<LogBuffer>; readonly unit: string };

function LimitNotice({ lines, unit }: LimitNoticeProps) {
  const { blocks, count } = lines.value;
  if (count < bufferedLinesMax) return null;
  return (
    <p class="aside">
      Lines before {blocks[0]?.[0]?.clock || 'these'} are not shown or searched. To search all
      lines, run{' '}
      <code>{formatCorralCommand('logs', `--unit ${shellQuote(unit)} --grep TEXT`)}</code>
    </p>
  );
}

type NodeFilterProps = {
  readonly allNodes: readonly string[];
  /** Empty means all nodes. */
  readonly selected: readonly string[];
  readonly onChange: (selected: readonly string[]) => void;
};

function NodeFilter({ allNodes, selected, onChange }: NodeFilterProps) {
  return (
    <div class="choice" role="group" aria-label="Nodes">
      <Button pressed={selected.length === 0} onPress={() => onChange([])}>
        All nodes
      </Button>
      {allNodes.map((name) => {
        const isSelected = selected.includes(name);
        const others = selected.filter((other) => other !== name);
        return (
          <Button
            key={name}
            pressed={isSelected}
            onPress={() => onChange(isSelected ? others : [...selected, name])}
          >
            {name}
          </Button>
        );
      })}
    </div>
  );
}

function UnitSelect({ unit }: { readonly unit: Signal<string> }) {
  const nodes = clusterState.value?.status.nodes ?? [];
  const names = nodes.flatMap(({ units }) => units.map(({ name }) => name));
  const unitNames = [...new Set([etcdUnit, unit.value, ...names.sort()])];
  return (
    <select
      aria-label="Unit"
      value={unit.value}
      onChange={(event) => (unit.value = event.currentTarget.value)}
    >
      {unitNames.map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
    </select>
  );
}

// The logs panel, which shows formatted live log lines of all or selected nodes.
import { useSignal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { Button, ErrorLine } from '../../common/pieces.js';
import { standing } from '../../common/state.js';
import { useLogs } from './follow-logs.js';
import { LineList } from './line-list.js';

const storeUnit = 'etcd2.service';

export function Logs() {
  const nodes = useSignal<readonly string[]>([]);
  const unit = useSignal(storeUnit);
  const filter = useSignal('');
  const isPaused = useSignal(false);
  const all = standing.value?.status.nodes.map(({ name }) => name) ?? [];
  // Ignore selected nodes that have since been removed from the cluster.
  const chosen = nodes.value.filter((name) => all.includes(name));
  const { lines, waiting, problem } = useLogs({ nodes: chosen, unit: unit.value }, isPaused);
  return (
    <div class="panel">
      <div class="tools">
        <NodeChoice all={all} chosen={chosen} onChange={(names) => (nodes.value = names)} />
        <UnitChoice unit={unit} />
        <input
          type="search"
          aria-label="Filter lines by words"
          placeholder="Filter …"
          spellcheck={false}
          value={filter.value}
          onInput={(event) => (filter.value = event.currentTarget.value)}
        />
        <Button pressed={isPaused.value} onPress={() => (isPaused.value = !isPaused.value)}>
          {isPaused.value && waiting.value > 0 ? `Pause (${waiting.value} new)` : 'Pause'}
        </Button>
      </div>
      <ErrorLine error={problem.value} />
      <LineList lines={lines} filter={filter} isOpen={problem.value === null} />
    </div>
  );
}

type ChoiceProps = {
  readonly all: readonly string[];
  /** The selected nodes. Empty means all nodes. */
  readonly chosen: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
};

function NodeChoice({ all, chosen, onChange }: ChoiceProps) {
  return (
    <div class="choice" role="group" aria-label="Nodes">
      <Button pressed={chosen.length === 0} onPress={() => onChange([])}>
        All nodes
      </Button>
      {all.map((name) => {
        const isChosen = chosen.includes(name);
        const others = chosen.filter((one) => one !== name);
        return (
          <Button
            key={name}
            pressed={isChosen}
            onPress={() => onChange(isChosen ? others : [...chosen, name])}
          >
            {name}
          </Button>
        );
      })}
    </div>
  );
}

function UnitChoice({ unit }: { readonly unit: Signal<string> }) {
  const nodes = standing.value?.status.nodes ?? [];
  const names = nodes.flatMap(({ units }) => units.map(({ name }) => name));
  const all = [...new Set([storeUnit, unit.value, ...names.sort()])];
  return (
    <select
      aria-label="Unit"
      value={unit.value}
      onChange={(event) => (unit.value = event.currentTarget.value)}
    >
      {all.map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
    </select>
  );
}

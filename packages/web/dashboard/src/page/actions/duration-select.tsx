// The selector for the duration of the next fault.
import { signal } from '@preact/signals';

/** Undefined means that the fault lasts until it is healed. */
export const faultDurationMs = signal<number | undefined>(undefined);

const durations = [
  { text: 'until healed', ms: undefined },
  { text: 'for 2 s', ms: 2_000 },
  { text: 'for 5 s', ms: 5_000 },
  { text: 'for 10 s', ms: 10_000 },
  { text: 'for 30 s', ms: 30_000 },
  { text: 'for 2 min', ms: 120_000 },
];

export function DurationSelect() {
  return (
    <label class="lasting">
      Keep faults{' '}
      <select
        value={String(faultDurationMs.value ?? '')}
        onChange={({ currentTarget }) => {
          faultDurationMs.value =
            currentTarget.value === '' ? undefined : Number(currentTarget.value);
        }}
      >
        {durations.map(({ text, ms }) => (
          <option key={text} value={String(ms ?? '')}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

// Chooses the link from a node to another one, without a mouse too.
import { endsOf, select } from '../picture/selection.js';
import { standing } from '../common/state.js';

type LinkEndProps = {
  readonly from: string;
  /** Undefined while the node itself is chosen. */
  readonly to?: string;
};

export function LinkEnd({ from, to = '' }: LinkEndProps) {
  return (
    <label>
      Link from {from} to{' '}
      <select
        ref={keepFocus}
        value={to}
        onChange={({ currentTarget: { value } }) => {
          // Another form takes the place of this one.
          takesFocus = value === '' || to === '';
          select(value === '' ? { kind: 'node', name: from } : { kind: 'link', from, to: value });
        }}
      >
        <option value="">select a node</option>
        {endsOf(standing.value?.status)
          .filter((name) => name !== from)
          .map((name) => (
            <option key={name}>{name}</option>
          ))}
      </select>
    </label>
  );
}

/** The next field that appears is the one that a person was using. */
let takesFocus = false;

function keepFocus(field: HTMLSelectElement | null): void {
  if (field === null || !takesFocus) return;
  takesFocus = false;
  field.focus();
}

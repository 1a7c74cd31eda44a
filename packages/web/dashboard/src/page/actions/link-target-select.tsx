// A dropdown for selecting a link by its target node. It is the keyboard alternative to dragging in
// the diagram.
import { listLinkEndpoints, select } from '../diagram/selection.js';
import { clusterState } from '../common/state.js';

type LinkTargetSelectProps = {
  readonly from: string;
  /** Undefined while the node `from` itself is selected. */
  readonly to?: string;
};

export function LinkTargetSelect({ from, to = '' }: LinkTargetSelectProps) {
  return (
    <label>
      Link from {from} to{' '}
      <select
        ref={restoreFocus}
        value={to}
        onChange={({ currentTarget: { value } }) => {
          // Switching between a node and a link replaces the whole form, which would lose the focus.
          shouldRestoreFocus = value === '' || to === '';
          select(value === '' ? { kind: 'node', name: from } : { kind: 'link', from, to: value });
        }}
      >
        <option value="">select a node</option>
        {listLinkEndpoints(clusterState.value?.status)
          .filter((name) => name !== from)
          .map((name) => (
            <option key={name}>{name}</option>
          ))}
      </select>
    </label>
  );
}

/** Set when the dropdown in use is about to be replaced, so that its replacement gets the focus. */
let shouldRestoreFocus = false;

function restoreFocus(field: HTMLSelectElement | null): void {
  if (field === null || !shouldRestoreFocus) return;
  shouldRestoreFocus = false;
  field.focus();
}

// The form that injects faults on the link between two nodes, in one or both directions.
import { linkFaultKinds, linksBetween, listClientPeers } from '@corral/check/faults';
import { useSignal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { select } from '../diagram/selection.js';
import { Button } from '../common/components.js';
import { clusterState } from '../common/state.js';
import { FaultButtons, FaultRows } from './fault-buttons.js';
import { LinkTargetSelect } from './link-target-select.js';

export function LinkForm({ from, to }: { readonly from: string; readonly to: string }) {
  const oneWay = useSignal(false);
  const links = linksBetween([from], [to], { oneWay: oneWay.value });
  const published = useSignal(false);
  const ports = clusterState.value?.status.publishedPorts ?? [];
  const hasPorts = ports.some(({ node }) => listClientPeers(links).includes(node));
  const target = { links, ...(hasPorts && published.value && { published: true }) };
  return (
    <>
      <div class="title">
        <h2>
          {from} {oneWay.value ? '→' : '⇄'} {to}
        </h2>
        <p class="aside">link</p>
        <Button variant="quiet" label="Clear selection" onPress={() => select(null)}>
          ✕
        </Button>
      </div>
      <LinkTargetSelect from={from} to={to} />
      <DirectionChoice from={from} oneWay={oneWay} />
      {hasPorts && (
        <label>
          <input
            type="checkbox"
            checked={published.value}
            onChange={({ currentTarget }) => (published.value = currentTarget.checked)}
          />{' '}
          include published ports
        </label>
      )}
      <div class="effect">
        <FaultButtons kinds={linkFaultKinds} target={target} />
      </div>
      <FaultRows kinds={linkFaultKinds} target={target} />
    </>
  );
}

type DirectionProps = { readonly from: string; readonly oneWay: Signal<boolean> };

function DirectionChoice({ from, oneWay }: DirectionProps) {
  return (
    <fieldset class="choice">
      <legend>Direction</legend>
      {[false, true].map((isOneWay) => (
        <label key={String(isOneWay)}>
          <input
            type="radio"
            name="direction"
            checked={oneWay.value === isOneWay}
            onChange={() => (oneWay.value = isOneWay)}
          />
          {isOneWay ? `only traffic from ${from}` : 'both directions'}
        </label>
      ))}
    </fieldset>
  );
}

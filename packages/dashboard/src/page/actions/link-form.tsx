// The form that injects faults on the link between two nodes, in one or both directions.
import { linkFaults, linksBetween } from '@corral/trials/faults';
import type { Fault, DirectedLink } from '@corral/trials/faults';
import { useSignal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { select } from '../diagram/selection.js';
import { Button } from '../common/components.js';
import { performAction } from './perform-action.js';
import { faultDurationMs } from './duration-select.js';
import { LinkTargetSelect } from './link-target-select.js';

export function LinkForm({ from, to }: { readonly from: string; readonly to: string }) {
  const oneWay = useSignal(false);
  const links = linksBetween([from], [to], { oneWay: oneWay.value });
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
      <div class="effect">
        {(['cut', 'refuse'] as const).map((kind) => (
          <Button key={kind} onPress={createInjectHandler({ kind, links })}>
            {linkFaults[kind].button}
          </Button>
        ))}
      </div>
      <SlowLinkControls links={links} />
      <PacketLossControls links={links} />
    </>
  );
}

function createInjectHandler(spec: Fault) {
  return () => performAction({ kind: 'fault', spec, forMs: faultDurationMs.value });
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

type LinkControlsProps = { readonly links: readonly DirectedLink[] };

function SlowLinkControls({ links }: LinkControlsProps) {
  const delayMs = useSignal(100);
  const rateMbit = useSignal('');
  const rate = Number(rateMbit.value);
  return (
    <div class="effect">
      <Button
        onPress={createInjectHandler({
          kind: 'slow',
          links,
          delayMs: delayMs.value,
          jitterMs: 0,
          ...(rate > 0 ? { bytesPerSecond: (rate * 1e6) / 8 } : {}),
        })}
      >
        {linkFaults.slow.button}
      </Button>
      <label>
        <NumberInput value={delayMs} max={60_000} /> ms
      </label>
      <label>
        <input
          type="number"
          min={0}
          step="any"
          placeholder="max"
          value={rateMbit.value}
          onInput={({ currentTarget }) => (rateMbit.value = currentTarget.value)}
        />{' '}
        Mbit/s
      </label>
    </div>
  );
}

function PacketLossControls({ links }: LinkControlsProps) {
  const percent = useSignal(30);
  return (
    <div class="effect">
      <Button
        onPress={createInjectHandler({ kind: 'drop', links, lossRatio: percent.value / 100 })}
      >
        {linkFaults.drop.button}
      </Button>
      <label>
        <NumberInput value={percent} max={100} /> % of packets
      </label>
    </div>
  );
}

function NumberInput({ value, max }: { readonly value: Signal<number>; readonly max: number }) {
  return (
    <input
      type="number"
      min={0}
      max={max}
      value={value.value}
      onInput={({ currentTarget }) => {
        const { valueAsNumber, validity } = currentTarget;
        if (validity.valid && !Number.isNaN(valueAsNumber)) value.value = valueAsNumber;
      }}
    />
  );
}

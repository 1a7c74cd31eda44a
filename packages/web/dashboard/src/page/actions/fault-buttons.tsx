// The buttons that inject node and link faults, with inputs for their parameters. The descriptors
// of the fault kinds define them.
import { getDescriptor, getUnsupportedReason } from '@corral/check/faults';
import type {
  Fault,
  FaultParameter,
  LinkFault,
  LinkFaultKind,
  NodeFaultKind,
  ParameterValues,
} from '@corral/check/faults';
import { useSignal } from '@preact/signals';
import { Button } from '../common/components.js';
import { clusterState } from '../common/state.js';
import { faultDurationMs } from './duration-select.js';
import { performAction } from './perform-action.js';

type Kind = NodeFaultKind | LinkFaultKind;

type TargetProps = {
  readonly target: { readonly node: string } | Pick<LinkFault, 'links' | 'published'>;
  readonly disabled?: boolean;
};

type ButtonSpec = {
  readonly kind: Kind;
  readonly label: string;
  readonly values: ParameterValues;
  readonly inputs?: readonly string[];
};

/** The buttons without inputs, for a row that the caller provides. */
export function FaultButtons({
  kinds,
  ...props
}: TargetProps & { readonly kinds: readonly Kind[] }) {
  return listButtons(kinds)
    .filter(({ inputs }) => inputs === undefined)
    .map((button) => <FaultButton key={button.label} button={button} {...props} />);
}

/** The buttons with inputs, each in a row of its own. */
export function FaultRows({ kinds, ...props }: TargetProps & { readonly kinds: readonly Kind[] }) {
  return listButtons(kinds)
    .filter(({ inputs }) => inputs !== undefined)
    .map((button) => (
      <div key={button.label} class="effect">
        <FaultButton button={button} {...props} />
      </div>
    ));
}

function listButtons(kinds: readonly Kind[]): readonly ButtonSpec[] {
  return kinds
    .filter(isSupported)
    .flatMap((kind) => (getDescriptor(kind).buttons ?? []).map((button) => ({ kind, ...button })));
}

function isSupported(kind: Kind): boolean {
  const { runtime = 'process', etcd } = clusterState.value?.status ?? {};
  // A container may have a disk of its own, whose faults also reach a real etcd.
  const mayUseDisk = runtime === 'docker' && kind !== 'clock';
  const store = etcd === undefined || mayUseDisk ? 'corral' : 'etcd';
  return getUnsupportedReason({ kind }, runtime, store) === undefined;
}

function FaultButton({
  button,
  target,
  disabled = false,
}: TargetProps & { readonly button: ButtonSpec }) {
  const { kind, label, inputs = [] } = button;
  const values = useSignal(button.values);
  const inject = () => {
    const spec = { kind, ...target, ...values.value } as Fault;
    return performAction({ kind: 'fault', spec, forMs: faultDurationMs.value });
  };
  const isInvalid = Object.values(values.value).some((value) => Number.isNaN(value));
  return (
    <>
      <Button disabled={disabled || isInvalid} onPress={inject}>
        {label}
      </Button>
      {inputs.map((name) => (
        <ParameterInput
          key={name}
          parameter={getDescriptor(kind).parameters[name]}
          initial={button.values[name]}
          onChange={(value) => (values.value = { ...values.value, [name]: value })}
        />
      ))}
    </>
  );
}

type Unit = {
  readonly label: string;
  readonly attributes: {
    readonly min?: number;
    readonly max?: number;
    readonly step?: 'any';
    readonly placeholder?: string;
  };
  /** One unit on the page is `numerator / denominator` in the fault's JSON. */
  readonly ratio: readonly [numerator: number, denominator: number];
};

const units: Partial<Record<FaultParameter['value'], Unit>> = {
  duration: { label: 'ms', attributes: { min: 0 }, ratio: [1, 1] },
  rate: {
    label: 'Mbit/s',
    attributes: { min: 0, step: 'any', placeholder: 'max' },
    ratio: [1e6, 8],
  },
  offset: { label: 's', attributes: {}, ratio: [1_000, 1] },
  percent: { label: '% of packets', attributes: { min: 0, max: 100 }, ratio: [1, 100] },
};

type InputProps = {
  readonly parameter: FaultParameter | undefined;
  readonly initial: ParameterValues[string];
  /** Gets NaN for an invalid value. */
  readonly onChange: (value: number | undefined) => void;
};

/** A parameter without an initial value is omitted while its input is empty or 0. */
function ParameterInput({ parameter, initial, onChange }: InputProps) {
  const unit = parameter && units[parameter.value];
  if (unit === undefined) return null;
  const [numerator, denominator] = unit.ratio;
  return (
    <label>
      <input
        type="number"
        {...unit.attributes}
        defaultValue={typeof initial === 'number' ? (initial * denominator) / numerator : ''}
        onInput={({ currentTarget: { valueAsNumber, validity } }) => {
          const value = (valueAsNumber * numerator) / denominator;
          if (!validity.valid) onChange(Number.NaN);
          else onChange(initial !== undefined || value > 0 ? value : undefined);
        }}
      />{' '}
      {unit.label}
    </label>
  );
}

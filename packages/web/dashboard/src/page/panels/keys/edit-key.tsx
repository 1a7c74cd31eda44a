// The form that edits a key's value. If another client changes the key meanwhile, the form shows
// the conflict instead of overwriting the change.
import { useSignal } from '@preact/signals';
import { Button, ErrorMessage } from '../../common/components.js';
import { browserClock } from '../../common/clock.js';
import type { Change } from '../../actions/key-change.js';
import { Form, TtlField, ValueField } from './fields.js';
import type { Key } from './key-tree.js';
import { formatPreview, restoreLineEndings } from './value-format.js';

type EditKeyProps = {
  /** The key's current state. */
  readonly item: Key;
  readonly isDeleted: boolean;
  /** Rejects with the store's error. */
  readonly onChange: (change: Change) => Promise<void>;
  readonly onDone: () => void;
};

export function EditKey({ item, isDeleted, onChange, onDone }: EditKeyProps) {
  /** The version of the key that the edit is based on. */
  const baseKey = useSignal(item);
  const text = useSignal(item.value);
  /** The TTL that the user typed. While it is undefined, saving keeps the key's remaining TTL. */
  const ttl = useSignal<string | undefined>(undefined);
  const error = useSignal<unknown>(undefined);
  const save = async (): Promise<void> => {
    const { value: baseValue, modifiedIndex: index } = baseKey.value;
    const seconds = ttl.value ?? remainingTtl(baseKey.value);
    const content = {
      path: item.path,
      value: restoreLineEndings(baseValue, text.value),
      ...(seconds === '' ? {} : { ttl: Number(seconds) }),
    };
    error.value = undefined;
    try {
      await onChange(
        isDeleted ? { kind: 'create', ...content } : { kind: 'edit', ...content, index },
      );
      onDone();
    } catch (reason) {
      error.value = reason;
    }
  };
  const rebase = (value: string): void => {
    baseKey.value = item;
    text.value = value;
    error.value = undefined;
  };
  const hasChanged = !isDeleted && item.modifiedIndex !== baseKey.value.modifiedIndex;
  return (
    <Form
      label="Edit the key"
      submitLabel={isDeleted ? 'Create it again' : 'Save'}
      onSave={save}
      onCancel={onDone}
    >
      <ValueField value={text.value} onInput={(value) => (text.value = value)} />
      <TtlField
        value={ttl.value ?? remainingTtl(baseKey.value)}
        onInput={(value) => (ttl.value = value)}
      />
      {hasChanged ? (
        <div class="notice" role="alert">
          <p>
            Another client changed this key while you were editing. Its value is now{' '}
            {item.value === '' ? 'empty' : <code>{formatPreview(item.value)}</code>}
          </p>
          <div class="actions">
            <Button onPress={() => rebase(item.value)}>Use that value</Button>
            <Button onPress={() => rebase(text.value)}>Keep mine</Button>
          </div>
        </div>
      ) : (
        <ErrorMessage error={error.value} />
      )}
    </Form>
  );
}

function remainingTtl({ expiresAt }: Key): string {
  return expiresAt === undefined
    ? ''
    : String(Math.max(1, Math.ceil((expiresAt - browserClock.wallTime()) / 1_000)));
}

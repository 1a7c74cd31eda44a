// The form that creates a key or directory. It never overwrites an existing one.
import { useSignal } from '@preact/signals';
import { ErrorMessage } from '../../common/components.js';
import type { Change } from '../../actions/key-change.js';
import { Form, TtlField, ValueField } from './fields.js';

type NewKeyProps = {
  /** The initial value of the path field. */
  readonly directory: string;
  /** Rejects with the store's error. */
  readonly onChange: (change: Change) => Promise<void>;
  readonly onDone: () => void;
};

export function NewKey({ directory, onChange, onDone }: NewKeyProps) {
  const path = useSignal(directory === '/' ? '/' : `${directory}/`);
  const isDirectory = useSignal(false);
  const value = useSignal('');
  const ttl = useSignal('');
  const error = useSignal<unknown>(undefined);
  const save = async (): Promise<void> => {
    const names = path.value.split('/').filter((name) => name !== '');
    const common = {
      path: `/${names.join('/')}`,
      ...(ttl.value === '' ? {} : { ttl: Number(ttl.value) }),
    };
    error.value = undefined;
    try {
      await onChange(
        isDirectory.value
          ? { kind: 'create-directory', ...common }
          : { kind: 'create', ...common, value: value.value },
      );
      onDone();
    } catch (reason) {
      error.value = reason;
    }
  };
  return (
    <section class="key-detail" aria-label="New key">
      <h2>New key</h2>
      <Form label="New key" submitLabel="Create" onSave={save} onCancel={onDone}>
        <label>
          Path
          <input
            value={path.value}
            required
            pattern=".*[^\/].*"
            title="A path such as /app/port"
            spellcheck={false}
            autocomplete="off"
            ref={focusOnMount}
            onInput={(event) => (path.value = event.currentTarget.value)}
          />
        </label>
        <label class="switch">
          <input
            type="checkbox"
            checked={isDirectory.value}
            onChange={(event) => (isDirectory.value = event.currentTarget.checked)}
          />
          Directory
        </label>
        {!isDirectory.value && (
          <ValueField value={value.value} onInput={(text) => (value.value = text)} />
        )}
        <TtlField value={ttl.value} onInput={(text) => (ttl.value = text)} />
        <ErrorMessage error={error.value} />
      </Form>
    </section>
  );
}

function focusOnMount(input: HTMLInputElement | null): void {
  input?.focus();
}

// Components that the create and edit forms share.
import type { ComponentChildren } from 'preact';
import { Button } from '../../common/components.js';

type FormProps = {
  readonly label: string;
  readonly children: ComponentChildren;
  readonly submitLabel: string;
  readonly onSave: () => Promise<void>;
  readonly onCancel: () => void;
};

export function Form({ label, children, submitLabel, onSave, onCancel }: FormProps) {
  return (
    <form
      class="key-form"
      aria-label={label}
      onSubmit={(event) => {
        event.preventDefault();
        void onSave();
      }}
      onKeyDown={({ key }) => {
        if (key === 'Escape') onCancel();
      }}
    >
      {children}
      <div class="actions">
        <button type="submit" class="button main">
          {submitLabel}
        </button>
        <Button onPress={onCancel}>Cancel</Button>
      </div>
    </form>
  );
}

type FieldProps = { readonly value: string; readonly onInput: (value: string) => void };

export function ValueField({ value, onInput }: FieldProps) {
  return (
    <label>
      Value
      <textarea
        value={value}
        spellcheck={false}
        rows={10}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  );
}

export function TtlField({ value, onInput }: FieldProps) {
  return (
    <label>
      TTL (seconds)
      <input
        type="number"
        min={1}
        step={1}
        value={value}
        placeholder="none"
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  );
}

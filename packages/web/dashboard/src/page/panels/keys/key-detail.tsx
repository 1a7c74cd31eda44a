// The detail pane of the selected key: its value, its metadata, and the edit and delete actions.
import { escapeControls } from '@corral/kit/page';
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { Button, ErrorMessage } from '../../common/components.js';
import { Property } from '../property.js';
import type { Change } from '../../actions/key-change.js';
import { EditKey } from './edit-key.js';
import type { Key } from './key-tree.js';
import { Countdown, focusTree } from './tree-view.js';
import {
  prettyPrintJson,
  displayLengthMax,
  formatValue,
  formatValueSize,
  findReadOnlyReason,
} from './value-format.js';

type KeyDetailProps = {
  readonly item: Key;
  /** Whether the key no longer exists. `item` is then its last known state. */
  readonly isDeleted: boolean;
  /** For a directory, the number of keys in it. Undefined if it has not been loaded. */
  readonly childCount: number | undefined;
  /** Rejects with the store's error. */
  readonly onChange: (change: Change) => Promise<void>;
  readonly onNew: () => void;
};

const focusSelectors = {
  read: '.actions .button',
  edit: 'textarea',
  delete: '.question .button:last-child',
} as const;

export function KeyDetail({ item, isDeleted, childCount, onChange, onNew }: KeyDetailProps) {
  const mode = useSignal<'read' | 'edit' | 'delete'>('read');
  const container = useRef<HTMLElement>(null);
  const isFirstRender = useRef(true);
  useEffect(() => {
    // A mode change removes the button that had the focus, so move the focus elsewhere.
    const focusTarget = container.current?.querySelector<HTMLElement>(focusSelectors[mode.value]);
    if (isFirstRender.current) isFirstRender.current = false;
    else if (focusTarget === null || focusTarget === undefined) focusTree();
    else focusTarget.focus();
  }, [mode.value]);
  const { path, isDirectory, createdIndex, modifiedIndex, expiresAt, value } = item;
  const readOnlyReason = isDirectory ? undefined : findReadOnlyReason(value);
  const showReadMode = (): void => {
    mode.value = 'read';
  };
  return (
    <section ref={container} class="key-detail" aria-label="Selected key">
      <h2>{escapeControls(path)}</h2>
      {isDeleted && <p class="notice">This key was deleted or has expired.</p>}
      <dl class="facts">
        <Property name="Created index">{createdIndex}</Property>
        <Property name="Modified index">{modifiedIndex}</Property>
        {expiresAt !== undefined && !isDeleted && (
          <Property name="Expires in">
            <Countdown expiresAt={expiresAt} />
          </Property>
        )}
        {!isDirectory && <Property name="Size">{formatValueSize(value)}</Property>}
        {childCount !== undefined && <Property name="Keys">{childCount}</Property>}
      </dl>
      {mode.value === 'edit' ? (
        <EditKey item={item} isDeleted={isDeleted} onChange={onChange} onDone={showReadMode} />
      ) : (
        !isDirectory && <Value value={value} />
      )}
      {mode.value === 'delete' && !isDeleted && (
        <DeleteConfirmation item={item} onChange={onChange} onDone={showReadMode} />
      )}
      {mode.value === 'read' && !isDeleted && (
        <div class="actions">
          {isDirectory ? (
            <Button onPress={onNew}>New key here</Button>
          ) : (
            <Button disabled={readOnlyReason !== undefined} onPress={() => (mode.value = 'edit')}>
              Edit
            </Button>
          )}
          <Button variant="danger" onPress={() => (mode.value = 'delete')}>
            Delete
          </Button>
          {readOnlyReason !== undefined && <p class="aside">{readOnlyReason}</p>}
        </div>
      )}
    </section>
  );
}

export function Value({ value }: { readonly value: string }) {
  const isFormatted = useSignal(false);
  const formatted = prettyPrintJson(value);
  const text = isFormatted.value && formatted !== undefined ? formatted : value;
  return (
    <div class="value">
      {formatted !== undefined && (
        <Button
          variant="quiet"
          pressed={isFormatted.value}
          onPress={() => (isFormatted.value = !isFormatted.value)}
        >
          Format JSON
        </Button>
      )}
      <pre tabIndex={0} role="region" aria-label="Value">
        {formatValue(text)}
      </pre>
      {text === '' && <p class="aside">The value is empty.</p>}
      {text.length > displayLengthMax && (
        <p class="aside">
          Showing the first {formatValueSize(text.slice(0, displayLengthMax))} of the value.
        </p>
      )}
    </div>
  );
}

type DeleteConfirmationProps = Pick<KeyDetailProps, 'item' | 'onChange'> & {
  readonly onDone: () => void;
};

function DeleteConfirmation({ item, onChange, onDone }: DeleteConfirmationProps) {
  const error = useSignal<unknown>(undefined);
  const { path, isDirectory, modifiedIndex: index } = item;
  const remove = async (): Promise<void> => {
    await onChange(
      isDirectory ? { kind: 'delete-directory', path } : { kind: 'delete', path, index },
    );
    onDone();
  };
  return (
    <div class="question" role="group" aria-label="Delete">
      <p>{isDirectory ? 'Delete the directory and everything in it?' : 'Delete the key?'}</p>
      <div class="actions">
        <Button variant="danger" onPress={remove} onError={(reason) => (error.value = reason)}>
          {isDirectory ? 'Delete all' : 'Delete'}
        </Button>
        <Button onPress={onDone}>Cancel</Button>
      </div>
      <ErrorMessage error={error.value} />
    </div>
  );
}

// The v2 key browser: the endpoint, the key tree, and the details of the selected key.
import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { startStep } from '../../actions/steps.js';
import {
  Button,
  CopyableCommand,
  EmptyState,
  ErrorMessage,
  Loading,
} from '../../common/components.js';
import { clusterState } from '../../common/state.js';
import { browserClock } from '../../common/clock.js';
import { formatCorralCommand } from '../corral-command.js';
import { Property } from '../property.js';
import { toChangeRequest, formatEtcdctlArgs } from '../../actions/key-change.js';
import type { Change } from '../../actions/key-change.js';
import { KeyDetail } from './key-detail.js';
import { dirname } from './key-tree.js';
import type { Key } from './key-tree.js';
import { V2KeysModel } from './v2-model.js';
import { NewKey } from './new-key.js';
import { StoreError, sendChange, storeErrorCodes } from './v2-client.js';
import { TreeView, focusTree } from './tree-view.js';
import { WatchState, useLeaderWatch } from './watch-state.js';

/** Module-level, so that directories stay expanded while the user visits another view. */
const model = new V2KeysModel(browserClock);

type AppliedChange = { readonly path: string; readonly command: string };

export function V2Keys() {
  const error = useSignal<unknown>(undefined);
  const isCreating = useSignal(false);
  const lastChange = useSignal<AppliedChange | undefined>(undefined);
  const lastSelectedKey = useRef<Key | undefined>(undefined);
  useLeaderWatch(model);

  const { selected, revision, watchError } = model;
  const path = selected.value;
  const currentKey = revision.value === 0 ? undefined : model.getKey(path);
  // A deleted key stays on display until another key is selected.
  if (currentKey !== undefined) lastSelectedKey.current = currentKey;
  const item =
    currentKey ?? (lastSelectedKey.current?.path === path ? lastSelectedKey.current : undefined);
  const showError = (reason: unknown): void => {
    error.value = reason;
  };

  const applyChange = async (change: Change): Promise<void> => {
    lastChange.value = undefined;
    const finishStep = startStep({ kind: 'write', change });
    try {
      model.applyResponse(await sendChange(toChangeRequest(change)));
      finishStep();
    } catch (reason) {
      throw await translateError(reason, change.path);
    }
    lastChange.value = {
      path: change.path,
      command: formatCorralCommand('etcdctl', formatEtcdctlArgs(change)),
    };
    if (change.kind === 'create' || change.kind === 'create-directory')
      await model.goTo(change.path);
  };
  return (
    <div class="panel">
      <ConnectionInfo />
      <Toolbar onError={showError} onNew={() => (isCreating.value = true)} />
      {model.tree.listNames('/') === undefined ? (
        <Loading error={error.value ?? watchError.value} />
      ) : (
        <ErrorMessage error={error.value ?? watchError.value} />
      )}
      {model.tree.listNames('/')?.length === 0 && <p class="aside">The store has no keys yet.</p>}
      <div class="split">
        <TreeView model={model} onError={showError} />
        <div class="card stack">
          {isCreating.value ? (
            <NewKey
              directory={
                item === undefined ? '/' : item.isDirectory ? item.path : dirname(item.path)
              }
              onChange={applyChange}
              onDone={() => {
                isCreating.value = false;
                focusTree();
              }}
            />
          ) : item === undefined ? (
            <EmptyState>Select a key to see its value.</EmptyState>
          ) : (
            <KeyDetail
              key={item.path}
              item={item}
              isDeleted={currentKey === undefined}
              childCount={model.tree.listNames(item.path)?.length}
              onChange={applyChange}
              onNew={() => (isCreating.value = true)}
            />
          )}
          {lastChange.value !== undefined && lastChange.value.path === path && (
            <CopyableCommand title="Equivalent command" text={lastChange.value.command} />
          )}
        </div>
      </div>
    </div>
  );
}

/**
 * Shows which store this panel is connected to, because keys that seem to be missing are usually in
 * a different store.
 */
function ConnectionInfo() {
  const status = clusterState.value?.status;
  const endpointNode = status?.nodes.find(({ name }) => name === status.leader) ?? status?.nodes[0];
  const { watchError, storeIndex } = model;
  return (
    <dl class="facts">
      <Property name="Endpoint">{endpointNode?.clientUrls[0] ?? 'unknown'}</Property>
      <Property name="API">v2</Property>
      <Property name="Index">{storeIndex}</Property>
      <WatchState error={watchError.value} />
    </dl>
  );
}

type ToolbarProps = {
  readonly onError: (error: unknown) => void;
  readonly onNew: () => void;
};

function Toolbar({ onError, onNew }: ToolbarProps) {
  return (
    <>
      <div class="tools">
        <GoToPathForm onError={onError} />
        <label class="switch">
          <input
            type="checkbox"
            checked={model.includeHidden.value}
            onChange={(event) => void model.showHidden(event.currentTarget.checked).catch(onError)}
          />
          Hidden keys
        </label>
        <Button onPress={onNew}>New key</Button>
      </div>
      {model.includeHidden.value && (
        <p class="aside">
          Hidden keys have names that start with “_”, and etcd never lists them. This view shows
          fleet’s hidden keys and any hidden key that you open by its path.
        </p>
      )}
    </>
  );
}

function GoToPathForm({ onError }: { readonly onError: (error: unknown) => void }) {
  const path = useSignal('');
  const navigate = async (): Promise<void> => {
    onError(undefined);
    try {
      await model.goTo(path.value);
    } catch (error) {
      onError(await translateError(error, path.value));
    }
  };
  return (
    <form
      class="go-to"
      onSubmit={(event) => {
        event.preventDefault();
        void navigate();
      }}
    >
      <input
        aria-label="Key path"
        placeholder="/path/to/key"
        spellcheck={false}
        autocomplete="off"
        value={path.value}
        onInput={(event) => (path.value = event.currentTarget.value)}
      />
      <button type="submit" class="button">
        Go
      </button>
    </form>
  );
}

/** Replaces a store error with a message for the user. After a failed compare, it also reloads the key. */
async function translateError(error: unknown, path: string): Promise<unknown> {
  if (!(error instanceof StoreError)) return error;
  switch (error.code) {
    case storeErrorCodes.keyNotFound:
      return new Error(`Key not found: ${path}`);
    case storeErrorCodes.nodeExists:
      return new Error(`${path} already exists: select it to edit it`);
    case storeErrorCodes.compareFailed:
      await model.refresh(path);
      return new Error(`Nothing was changed: another client modified ${path} after it was loaded`);
    default:
      return error;
  }
}

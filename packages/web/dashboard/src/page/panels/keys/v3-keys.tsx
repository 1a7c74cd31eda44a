// The v3 key browser: the keys with a given prefix, and the details of the selected key.
import { shellQuote } from '@corral/kit/page';
import { useSignal } from '@preact/signals';
import { browserClock } from '../../common/clock.js';
import { CopyableCommand, EmptyState, ErrorMessage, Loading } from '../../common/components.js';
import { formatCorralCommand } from '../corral-command.js';
import { Property } from '../property.js';
import { encodeText, hexDump, formatBytes, decodeText } from './bytes.js';
import { Value } from './key-detail.js';
import { V3KeysModel, listedKeysMax } from './v3-model.js';
import type { V3Key } from './v3-client.js';
import { formatByteCount } from './value-format.js';
import { WatchState, useLeaderWatch } from './watch-state.js';

const model = new V3KeysModel(browserClock);

export function V3Keys() {
  const error = useSignal<unknown>(undefined);
  useLeaderWatch(model);
  const { keys, selected, watchError, prefix } = model;
  const selectKey = async (key: string): Promise<void> => {
    error.value = undefined;
    await model.select(key).catch((reason: unknown) => (error.value = reason));
  };
  return (
    <div class="panel">
      <dl class="facts">
        <Property name="Revision">{model.revision}</Property>
        <WatchState error={watchError.value} />
      </dl>
      <div class="tools">
        <label class="go-to">
          Key prefix
          <input
            placeholder="all"
            spellcheck={false}
            autocomplete="off"
            value={decodeText(prefix.value) ?? ''}
            onInput={(event) => model.setPrefix(encodeText(event.currentTarget.value))}
          />
        </label>
      </div>
      {keys.value === undefined ? (
        <Loading error={error.value ?? watchError.value} />
      ) : (
        <ErrorMessage error={error.value ?? watchError.value} />
      )}
      {keys.value?.length === 0 && (
        <p class="aside">
          {prefix.value === '' ? 'The store has no keys yet.' : 'No keys have this prefix.'}
        </p>
      )}
      {model.hasMore.value && (
        <p class="aside">
          Showing the first {listedKeysMax} keys. Enter a longer prefix to see others.
        </p>
      )}
      <div class="split">
        <select
          class="key-tree"
          size={20}
          aria-label="Keys"
          value={selected.value?.key ?? ''}
          onChange={(event) => void selectKey(event.currentTarget.value)}
        >
          {keys.value?.map(({ key }) => (
            <option key={key} value={key}>
              {formatBytes(key)}
            </option>
          ))}
        </select>
        <div class="card stack">
          {selected.value === undefined ? (
            <EmptyState>Select a key to see its value.</EmptyState>
          ) : (
            <V3KeyDetail item={selected.value} isDeleted={model.isSelectedDeleted.value} />
          )}
        </div>
      </div>
    </div>
  );
}

function V3KeyDetail({ item, isDeleted }: { readonly item: V3Key; readonly isDeleted: boolean }) {
  const { key, value, createRevision, modRevision, version, lease } = item;
  const text = decodeText(value ?? '');
  const name = decodeText(key);
  return (
    <section class="key-detail" aria-label="Selected key">
      <h2>{formatBytes(key)}</h2>
      {isDeleted && <p class="notice">This key was deleted, or its lease has expired.</p>}
      <dl class="facts">
        <Property name="Create revision">{createRevision}</Property>
        <Property name="Mod revision">{modRevision}</Property>
        <Property name="Version">{version}</Property>
        {lease !== undefined && <Property name="Lease">{lease}</Property>}
        {value !== undefined && <Property name="Size">{formatByteCount(value.length)}</Property>}
      </dl>
      {value !== undefined && text !== undefined && <Value value={text} />}
      {value !== undefined && text === undefined && (
        <div class="value">
          <p class="aside">The value is binary. These are its first bytes:</p>
          <pre tabIndex={0} role="region" aria-label="Value">
            {hexDump(value)}
          </pre>
        </div>
      )}
      {name !== undefined && (
        <CopyableCommand
          title="Equivalent command"
          text={`ETCDCTL_API=3 ${formatCorralCommand('etcdctl', `get ${shellQuote(name)}`)}`}
        />
      )}
    </section>
  );
}

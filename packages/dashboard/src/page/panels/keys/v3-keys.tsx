// The v3 key browser: the keys with a given prefix, and the details of the selected key.
import { shellQuote } from '@corral/kit/page';
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { pageClock } from '../../common/clock.js';
import { whileSeen } from '../../common/follow.js';
import { Command, Empty, ErrorLine, Waiting } from '../../common/pieces.js';
import { corral } from '../corral.js';
import { Fact } from '../fact.js';
import { bytesOf, hexLines, nameOf, textOf } from './bytes.js';
import { Value } from './detail.js';
import { V3Model, listedMax } from './v3-model.js';
import type { V3Key } from './v3-store.js';
import { sizeOfBytes } from './value-text.js';

const model = new V3Model(pageClock);

export function V3Keys() {
  const error = useSignal<unknown>(undefined);
  useEffect(() => whileSeen(() => model.start()), []);
  const { keys, chosen: selected, problem: watchError, prefix } = model;
  const selectKey = async (key: string): Promise<void> => {
    error.value = undefined;
    await model.choose(key).catch((reason: unknown) => (error.value = reason));
  };
  return (
    <div class="panel">
      <dl class="facts">
        <Fact name="Revision">{model.revision}</Fact>
        <Fact name="Updates">{watchError.value === null ? 'live' : 'disconnected'}</Fact>
      </dl>
      <div class="tools">
        <label class="go-to">
          Key prefix
          <input
            placeholder="all"
            spellcheck={false}
            autocomplete="off"
            value={textOf(prefix.value) ?? ''}
            onInput={(event) => model.show(bytesOf(event.currentTarget.value))}
          />
        </label>
      </div>
      {keys.value === undefined ? (
        <Waiting error={error.value ?? watchError.value} />
      ) : (
        <ErrorLine error={error.value ?? watchError.value} />
      )}
      {keys.value?.length === 0 && (
        <p class="aside">
          {prefix.value === '' ? 'The store has no keys yet.' : 'No keys have this prefix.'}
        </p>
      )}
      {model.hasMore.value && (
        <p class="aside">
          Showing the first {listedMax} keys. Enter a longer prefix to see others.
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
              {nameOf(key)}
            </option>
          ))}
        </select>
        <div class="card stack">
          {selected.value === undefined ? (
            <Empty>Select a key to see its value.</Empty>
          ) : (
            <V3KeyDetail item={selected.value} isGone={model.isGone.value} />
          )}
        </div>
      </div>
    </div>
  );
}

function V3KeyDetail({
  item,
  isGone: isDeleted,
}: {
  readonly item: V3Key;
  readonly isGone: boolean;
}) {
  const { key, value, created: createRevision, modified: modRevision, version, lease } = item;
  const text = textOf(value ?? '');
  const name = textOf(key);
  return (
    <section class="key-detail" aria-label="Selected key">
      <h2>{nameOf(key)}</h2>
      {isDeleted && <p class="notice">This key was deleted, or its lease has expired.</p>}
      <dl class="facts">
        <Fact name="Create revision">{createRevision}</Fact>
        <Fact name="Mod revision">{modRevision}</Fact>
        <Fact name="Version">{version}</Fact>
        {lease !== undefined && <Fact name="Lease">{lease}</Fact>}
        {value !== undefined && <Fact name="Size">{sizeOfBytes(value.length)}</Fact>}
      </dl>
      {value !== undefined && text !== undefined && <Value value={text} />}
      {value !== undefined && text === undefined && (
        <div class="value">
          <p class="aside">The value is binary. These are its first bytes:</p>
          <pre tabIndex={0} role="region" aria-label="Value">
            {hexLines(value)}
          </pre>
        </div>
      )}
      {name !== undefined && (
        <Command
          title="Equivalent command"
          text={`ETCDCTL_API=3 ${corral('etcdctl', `get ${shellQuote(name)}`)}`}
        />
      )}
    </section>
  );
}

// The key tree component. It renders only the visible rows, so a directory with thousands of keys
// costs no more than one screenful. The tree element holds the focus, and identifies its active row
// with `aria-activedescendant`.
import { useComputed, useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { escapeControls } from '@corral/kit/page';
import { useSize } from '../../common/pieces.js';
import { now } from '../../common/state.js';
import { restOf } from '../../words/time.js';
import { pageClock } from '../../common/clock.js';
import { nameOf } from './key-tree.js';
import type { KeysModel } from './model.js';
import { findTyped, rowsOf, stepFor } from './rows.js';
import type { Row } from './rows.js';
import { previewOf } from './value-text.js';

/** Must match keys.css. */
const rowHeight = 28;
const flashMs = 1_500;
/** Extra rows rendered above and below the viewport, for fast scrolling. */
const spare = 10;
const typingMs = 700;

type TreeProps = {
  readonly model: KeysModel;
  readonly onError: (error: unknown) => void;
};

export function TreeView({ model, onError }: TreeProps) {
  const box = useRef<HTMLDivElement>(null);
  const top = useSignal(0);
  const height = useSize(box, 'clientHeight', 600);
  const { selected, open, withHidden } = model;
  // Memoized, so that scrolling does not rebuild the rows.
  const rows = useComputed(() =>
    model.revision.value === 0 ? [] : rowsOf(model.tree, open.value, withHidden.value),
  ).value;

  useLayoutEffect(() => {
    const at = rows.findIndex(({ key }) => key.path === selected.value);
    if (at !== -1 && box.current !== null) reveal(box.current, at);
    // Scroll only when the selection changes, not when added or removed rows move the selected one.
  }, [selected.value]);

  const toggle = (path: string, isOpen: boolean): void => {
    if (isOpen) model.closeFolder(path);
    else model.openFolder(path).catch(onError);
  };
  const perPage = Math.max(1, Math.floor(height.value / rowHeight) - 1);
  const press = useKeys({ rows, selected, toggle, perPage });

  const first = Math.max(0, Math.floor(top.value / rowHeight) - spare);
  const last = Math.ceil((top.value + height.value) / rowHeight) + spare;
  const shown = rows.slice(first, last);
  const active = shown.find(({ key }) => key.path === selected.value);
  return (
    <div
      ref={box}
      class="key-tree"
      role="tree"
      aria-label="Keys"
      tabIndex={0}
      aria-activedescendant={active === undefined ? undefined : idOf(active)}
      onScroll={(event) => {
        top.value = event.currentTarget.scrollTop;
      }}
      onKeyDown={press}
    >
      <div role="presentation" style={{ height: `${rows.length * rowHeight}px` }}>
        <div role="presentation" style={{ transform: `translateY(${first * rowHeight}px)` }}>
          {shown.map((row) => (
            <TreeRow
              key={`${row.key.path} ${model.changes.get(row.key.path) ?? ''}`}
              row={row}
              isSelected={row === active}
              changedAt={model.changes.get(row.key.path)}
              onChoose={() => {
                selected.value = row.key.path;
                if (row.isOpen !== undefined) toggle(row.key.path, row.isOpen);
              }}
            />
          ))}
        </div>
      </div>
    </div>
  );
}

type KeysOptions = {
  readonly rows: readonly Row[];
  readonly selected: KeysModel['selected'];
  readonly toggle: (path: string, isOpen: boolean) => void;
  readonly perPage: number;
};

/**
 * Returns a handler for the keys that move the selection, and expand or collapse directories.
 * Letters typed in quick succession search for a name.
 */
function useKeys({ rows, selected, toggle, perPage }: KeysOptions): (event: KeyboardEvent) => void {
  const typed = useRef({ text: '', at: 0 });
  return (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const row = rows.find(({ key }) => key.path === selected.value);
    const step = stepFor(event.key, rows, selected.value, perPage);
    if (step !== undefined) {
      if ('go' in step) selected.value = step.go;
      else if ('open' in step) toggle(step.open, false);
      else toggle(step.close, true);
    } else if (event.key === 'Enter' && row?.isOpen !== undefined) {
      toggle(row.key.path, row.isOpen);
    } else if (event.key.length === 1 && event.key !== ' ') {
      const { text, at } = typed.current;
      const isNext = event.timeStamp - at < typingMs && text !== event.key;
      typed.current = { text: isNext ? text + event.key : event.key, at: event.timeStamp };
      selected.value = findTyped(typed.current.text, rows, selected.value) ?? selected.value;
    } else return;
    event.preventDefault();
  };
}

type RowProps = {
  readonly row: Row;
  readonly isSelected: boolean;
  readonly changedAt: number | undefined;
  readonly onChoose: () => void;
};

function TreeRow({ row, isSelected, changedAt = 0, onChoose }: RowProps) {
  const { key, level, position, count, isOpen } = row;
  const name = escapeControls(nameOf(key.path));
  const isFresh = pageClock.wallTime() - changedAt < flashMs;
  return (
    <div
      id={idOf(row)}
      class={isFresh ? 'key-row changed' : 'key-row'}
      role="treeitem"
      aria-level={level}
      aria-posinset={position}
      aria-setsize={count}
      aria-expanded={isOpen}
      aria-selected={isSelected}
      style={{ paddingLeft: `${(level - 1) * 1.1 + 0.5}rem` }}
      onClick={onChoose}
    >
      <span class="twist" aria-hidden="true">
        {isOpen === undefined ? '' : isOpen ? '▾' : '▸'}
      </span>
      <span class="name">{name}</span>
      {!key.isFolder && (
        <span class="preview" aria-hidden="true">
          {previewOf(key.value)}
        </span>
      )}
      {key.endsAt !== undefined && (
        <span class="rest" aria-hidden="true">
          <Rest endsAt={key.endsAt} />
        </span>
      )}
    </div>
  );
}

/** Moves the focus to the tree. Call it when the focused element has been removed. */
export function focusTree(): void {
  document.querySelector<HTMLElement>('[role="tree"]')?.focus();
}

/** The time until a key expires. A separate component, so that only this text is rendered again every second. */
export function Rest({ endsAt }: { readonly endsAt: number }) {
  return <>{restOf(endsAt, now.value)}</>;
}

function idOf({ key }: Row): string {
  return `key-${encodeURIComponent(key.path)}`;
}

function reveal(box: HTMLElement, index: number): void {
  const top = index * rowHeight;
  if (top < box.scrollTop) box.scrollTop = top;
  else if (top + rowHeight > box.scrollTop + box.clientHeight) {
    box.scrollTop = top + rowHeight - box.clientHeight;
  }
}

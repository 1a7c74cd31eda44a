// Small UI components that all views share.
import { useSignal } from '@preact/signals';
import type { ReadonlySignal } from '@preact/signals';
import type { ComponentChildren, RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from './api.js';

type ButtonProps = {
  readonly children: ComponentChildren;
  /** If this returns a promise, the button is busy until it settles. A rejection is passed to `onError`. */
  readonly onPress: () => unknown;
  readonly onError?: (error: unknown) => void;
  readonly variant?: 'plain' | 'main' | 'danger' | 'quiet';
  readonly disabled?: boolean;
  /** An accessible name, for a button whose text alone does not describe its action. */
  readonly label?: string;
  readonly pressed?: boolean;
};

export function Button({ children, variant = 'plain', ...props }: ButtonProps) {
  const [isBusy, setBusy] = useState(false);
  const isAsync = useRef(false);
  const element = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const { current } = element;
    return () => keepFocusNear(current);
  }, []);
  const press = async ({ detail: clicks }: MouseEvent): Promise<void> => {
    if (props.disabled === true) return;
    // Ignore the second click of a double click, or "Kill the leader" could kill the next leader too.
    if (isBusy || (isAsync.current && clicks > 1)) return;
    setBusy(true);
    try {
      const result = props.onPress();
      isAsync.current = result instanceof Promise;
      await result;
    } catch (error) {
      if (props.onError === undefined) throw error;
      props.onError(error);
    } finally {
      setBusy(false);
    }
  };
  return (
    <button
      ref={element}
      type="button"
      class={`button ${variant}`}
      // With the `disabled` attribute, a button such as "Kill" would lose the focus through its own action.
      aria-disabled={props.disabled}
      tabIndex={props.disabled === true ? -1 : undefined}
      aria-busy={isBusy}
      aria-label={props.label}
      aria-pressed={props.pressed}
      onClick={(event) => void press(event)}
    >
      {children}
    </button>
  );
}

/** Call this before `element` is removed. If it has the focus, the closest remaining section gets it. */
function keepFocusNear(element: HTMLElement | null): void {
  if (element === null || element !== document.activeElement) return;
  const containers = [element.closest('section'), element.closest('main')];
  queueMicrotask(() => {
    const container = containers.find((candidate) => candidate?.isConnected === true);
    if (!container || document.activeElement !== document.body) return;
    if (!container.hasAttribute('tabindex')) container.tabIndex = -1;
    container.focus({ preventScroll: true });
  });
}

/** Tracks an element's width or height. The value is `initial` until the element is rendered. */
export function useSize(
  element: RefObject<HTMLElement | null>,
  dimension: 'clientWidth' | 'clientHeight',
  initial = 0,
): ReadonlySignal<number> {
  const size = useSignal(initial);
  useLayoutEffect(() => {
    const { current } = element;
    if (current === null) return undefined;
    const observer = new ResizeObserver(() => (size.value = current[dimension]));
    observer.observe(current);
    return () => observer.disconnect();
  }, []);
  return size;
}

export function EmptyState({ children }: { readonly children: ComponentChildren }) {
  return <p class="empty">{children}</p>;
}

/** Renders nothing if `error` is undefined or null. */
export function ErrorMessage({ error }: { readonly error: unknown }) {
  if (error === undefined || error === null) return null;
  const remedies = error instanceof ApiError ? error.remedies : [];
  return (
    <div class="error" role="alert">
      <p>{error instanceof Error ? error.message : 'something went wrong'}</p>
      {remedies.map((remedy) => (
        <code key={remedy}>{remedy}</code>
      ))}
    </div>
  );
}

export function Loading({ error }: { readonly error: unknown }) {
  if (error !== undefined && error !== null) return <ErrorMessage error={error} />;
  return <EmptyState>Loading …</EmptyState>;
}

/** `title` says what the command does. */
export function CopyableCommand({ title, text }: CopyableCommandProps) {
  return (
    <div role="group" aria-label={title}>
      <p class="aside">{title}:</p>
      <div class="command">
        <code>{text}</code>
        <CopyButton text={text} />
      </div>
    </div>
  );
}

type CopyableCommandProps = { readonly title: string; readonly text: string };

export function CopyButton({ text, children = 'Copy' }: CopyButtonProps) {
  const [copied, setCopied] = useState('');
  return (
    <Button
      variant="quiet"
      onPress={async () => {
        await navigator.clipboard.writeText(text);
        setCopied(text);
      }}
    >
      <span aria-live="polite">{copied === text ? 'Copied' : children}</span>
    </Button>
  );
}

type CopyButtonProps = { readonly text: string; readonly children?: string };

// The pieces that all parts of the page are made of.
import { useSignal } from '@preact/signals';
import type { ReadonlySignal } from '@preact/signals';
import type { ComponentChildren, RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Refused } from './ask.js';

export type ButtonProps = {
  readonly children: ComponentChildren;
  /** While a promise is pending the button waits; what it rejects with goes to `onError`. */
  readonly onPress: () => unknown;
  readonly onError?: (error: unknown) => void;
  readonly look?: 'plain' | 'main' | 'danger' | 'quiet';
  readonly disabled?: boolean;
  /** For a button whose text alone does not say what it does. */
  readonly label?: string;
  readonly pressed?: boolean;
};

export function Button({ children, look = 'plain', ...props }: ButtonProps) {
  const [isBusy, setBusy] = useState(false);
  const isSlow = useRef(false);
  const press = async ({ detail: clicks }: MouseEvent): Promise<void> => {
    // A double click that kills the leader is not to kill the next one, too.
    if (isBusy || (isSlow.current && clicks > 1)) return;
    setBusy(true);
    try {
      const done = props.onPress();
      isSlow.current = done instanceof Promise;
      await done;
    } catch (error) {
      if (props.onError === undefined) throw error;
      props.onError(error);
    } finally {
      setBusy(false);
    }
  };
  return (
    <button
      type="button"
      class={`button ${look}`}
      disabled={props.disabled}
      aria-busy={isBusy}
      aria-label={props.label}
      aria-pressed={props.pressed}
      onClick={(event) => void press(event)}
    >
      {children}
    </button>
  );
}

/** `initial` until the element is drawn, and then what it has, also when that changes. */
export function useSize(
  element: RefObject<HTMLElement | null>,
  side: 'clientWidth' | 'clientHeight',
  first = 0,
): ReadonlySignal<number> {
  const size = useSignal(first);
  useLayoutEffect(() => {
    const { current } = element;
    if (current === null) return undefined;
    const observer = new ResizeObserver(() => (size.value = current[side]));
    observer.observe(current);
    return () => observer.disconnect();
  }, []);
  return size;
}

/** Stands where there is nothing to show, and says why or what to do. */
export function Empty({ children }: { readonly children: ComponentChildren }) {
  return <p class="empty">{children}</p>;
}

/** An error with the commands that help; nothing while `error` is undefined or null. */
export function ErrorLine({ error }: { readonly error: unknown }) {
  if (error === undefined || error === null) return null;
  const remedies = error instanceof Refused ? error.remedies : [];
  return (
    <div class="error" role="alert">
      <p>{error instanceof Error ? error.message : 'something went wrong'}</p>
      {remedies.map((remedy) => (
        <code key={remedy}>{remedy}</code>
      ))}
    </div>
  );
}

/** Stands where an answer is awaited. */
export function Waiting({ error }: { readonly error: unknown }) {
  if (error !== undefined && error !== null) return <ErrorLine error={error} />;
  return <Empty>Loading …</Empty>;
}

/** A command to copy; the title says what it does. */
export function Command({ title, text }: CommandProps) {
  return (
    <div role="group" aria-label={title}>
      <p class="aside">{title}:</p>
      <div class="command">
        <code>{text}</code>
        <Copy text={text} />
      </div>
    </div>
  );
}

type CommandProps = { readonly title: string; readonly text: string };

/** Puts a text on the clipboard, and says so. */
export function Copy({ text, children = 'Copy' }: CopyProps) {
  const [copied, setCopied] = useState('');
  return (
    <Button
      look="quiet"
      onPress={async () => {
        await navigator.clipboard.writeText(text);
        setCopied(text);
      }}
    >
      <span aria-live="polite">{copied === text ? 'Copied' : children}</span>
    </Button>
  );
}

type CopyProps = { readonly text: string; readonly children?: string };

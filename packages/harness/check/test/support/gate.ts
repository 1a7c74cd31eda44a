// A promise that a test resolves when it wants a held call to continue.
export type Gate = { readonly opened: Promise<void>; readonly open: () => void };

export function createGate(): Gate {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

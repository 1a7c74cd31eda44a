// One name and value in a description list.
import type { ComponentChildren } from 'preact';

type PropertyProps = { readonly name: string; readonly children: ComponentChildren };

export function Property({ name, children }: PropertyProps) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

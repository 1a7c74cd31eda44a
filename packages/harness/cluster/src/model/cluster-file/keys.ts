// The keys of a cluster file and its JSON Schema, which follow from the table of options.
import { optionList } from '../plan/options.js';
import type { ClusterOption } from '../plan/options.js';

export const fileOptions = optionList.filter(({ key }) => key !== undefined);
export const fileKeys = fileOptions.map(({ flag }) => flag);

/** Returns the contents of docs/corral.schema.json. */
export function buildSchema(): object {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'A Corral cluster file',
    type: 'object',
    additionalProperties: false,
    properties: Object.fromEntries(fileOptions.map((option) => [option.flag, describeKey(option)])),
  };
}

function describeKey({ shape, schema, key }: ClusterOption): object {
  const description = key?.description;
  // A list may also be written as its only item.
  if (shape === 'list') return { description, anyOf: [{ type: 'array', items: schema }, schema] };
  if (shape === 'map') return { description, type: 'object', additionalProperties: schema };
  return { description, ...schema };
}

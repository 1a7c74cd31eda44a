// The API's discovery document, from which Google's tools generate client libraries.
import { targetStates } from '../model/snapshot.js';
import type { Json } from './json.js';
import { errorResponse } from './resource.js';
import type { Resource } from './resource.js';

const string = { type: 'string' };
const state = { type: 'string', enum: targetStates };
const arrayOf = (name: string): Json => ({ type: 'array', items: { $ref: name } });

const schemas: Readonly<Record<string, Json>> = {
  Machine: {
    id: string,
    primaryIP: string,
    metadata: { type: 'object', properties: {}, additionalProperties: string },
  },
  MachinePage: { machines: arrayOf('Machine'), nextPageToken: string },
  UnitOption: { section: string, name: string, value: string },
  Unit: {
    name: string,
    options: arrayOf('UnitOption'),
    desiredState: state,
    currentState: state,
    machineID: { ...string, required: true },
  },
  UnitPage: { units: arrayOf('Unit'), nextPageToken: string },
  UnitState: {
    name: string,
    hash: string,
    machineID: string,
    systemdLoadState: string,
    systemdActiveState: string,
    systemdSubState: string,
  },
  UnitStatePage: { states: arrayOf('UnitState'), nextPageToken: string },
};

function listMethod(path: string, item: string, filters: readonly string[] = []): Json {
  const names = ['nextPageToken', ...filters];
  return {
    id: `fleet.${item}.List`,
    description: `Retrieves a page of ${item} objects.`,
    httpMethod: 'GET',
    path,
    parameters: Object.fromEntries(names.map((name) => [name, { ...string, location: 'query' }])),
    response: { $ref: `${item}Page` },
  };
}

function itemMethod(
  id: string,
  httpMethod: string,
  description: string,
  extraFields: Json = {},
): Json {
  const [, item] = id.split('.');
  return {
    id,
    description,
    httpMethod,
    path: `${item === 'Unit' ? 'units' : 'state'}/{unitName}`,
    parameters: { unitName: { ...string, location: 'path', required: true } },
    parameterOrder: ['unitName'],
    ...extraFields,
  };
}

const document: Json = {
  kind: 'discovery#restDescription',
  discoveryVersion: 'v1',
  id: 'fleet:v1',
  name: 'schema',
  version: 'v1',
  title: 'fleet API',
  description: '',
  documentationLink: 'http://github.com/coreos/fleet',
  protocol: 'rest',
  icons: { x16: '', x32: '' },
  labels: [],
  // "$ENDPOINT" is literal text. A client library generator replaces it with the real address.
  baseUrl: '$ENDPOINT/fleet/v1/',
  basePath: '/fleet/v1/',
  rootUrl: '$ENDPOINT/',
  servicePath: 'fleet/v1/',
  batchPath: 'batch',
  parameters: {},
  auth: {},
  schemas: Object.fromEntries(
    Object.entries(schemas).map(([id, properties]) => [id, { id, type: 'object', properties }]),
  ),
  resources: {
    Machines: { methods: { List: listMethod('machines', 'Machine') } },
    Units: {
      methods: {
        List: listMethod('units', 'Unit'),
        Get: itemMethod('fleet.Unit.Get', 'GET', 'Retrieves a unit.', {
          response: { $ref: 'Unit' },
        }),
        Delete: itemMethod('fleet.Unit.Delete', 'DELETE', 'Destroys a unit.'),
        Set: itemMethod('fleet.Unit.Set', 'PUT', 'Creates or changes a unit.', {
          request: { $ref: 'Unit' },
        }),
      },
    },
    UnitState: {
      methods: {
        Get: itemMethod('fleet.UnitState.Get', 'GET', 'Retrieves the state of a unit.', {
          response: { $ref: 'UnitState' },
        }),
        List: listMethod('state', 'UnitState', ['unitName', 'machineID']),
      },
    },
  },
};

export const discoveryResource: Resource = {
  path: '/discovery',
  methods: { GET: () => Promise.resolve({ status: 200, json: document }) },
  unsupportedMethod: errorResponse(400, 'only HTTP GET supported against this resource'),
};

#!/usr/bin/env node
require('../dist/fleetd/launch-main.cjs');

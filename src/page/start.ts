// The only script that the page has as plain text. It unpacks and runs main.tsx, which the Content Security Policy allows by its hash.

import { storedScript } from './stored-script.ts';

const code = new TextDecoder().decode(storedScript('views'));
const policy = window.trustedTypes?.createPolicy('views', { createScript: (own: string) => own });
const script = document.createElement('script');
script.type = 'module';
script.text = policy?.createScript(code) ?? code;
document.body.append(script);

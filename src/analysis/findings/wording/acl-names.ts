export { aclMessage } from './acl-sentences.ts';

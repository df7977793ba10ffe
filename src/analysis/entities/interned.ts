/** The one object for a key, which `create` makes when it is first asked for. */
export function interned<Key, Entity>(entities: Map<Key, Entity>, key: Key, create: () => Entity): Entity {
  let entity = entities.get(key);
  if (entity === undefined) {
    entity = create();
    entities.set(key, entity);
  }
  return entity;
}

// SPDX-License-Identifier: Apache-2.0
package souk.client;

import java.util.Iterator;
import java.util.NoSuchElementException;

/** An iterator over a source that returns null at its end. */
abstract class Lookahead<T> implements Iterator<T> {
  private T ahead;

  abstract T fetch();

  @Override
  public boolean hasNext() {
    if (ahead == null) {
      ahead = fetch();
    }
    return ahead != null;
  }

  @Override
  public T next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    T result = ahead;
    ahead = null;
    return result;
  }
}

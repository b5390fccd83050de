package io.github.zooctl.junit;

/** Thrown when zooctl rejects a request or has exited. */
public final class ZooctlException extends RuntimeException {
  private static final long serialVersionUID = 1;
  private final int code;

  ZooctlException(String message, int code) {
    super(message);
    this.code = code;
  }

  /** Returns the zooctl exit code that classifies the error. */
  public int code() { return code; }
}

/** Spring reuses one application context for both classes, so the ensemble must outlive the first. */
class CachedSpringTest extends SpringTest {}

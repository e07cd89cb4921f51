using System.Runtime.CompilerServices;

namespace KvStore.Core;

/// <summary>
/// Loads objects into the processor's cache ahead of their use. A node has hundreds of replicas with dozens of objects each, so a
/// request finds few of them there. Their misses overlap if they are loaded together, and follow each other otherwise.
/// </summary>
internal static class ProcessorCache
{
    /// <summary>The call compiles to the null check alone, which reads the beginning of the object.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Load(object target) => _ = target.GetType();
}

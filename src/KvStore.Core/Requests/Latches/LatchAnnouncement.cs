using System.Collections.Immutable;

namespace KvStore.Core.Latches;

/// <summary>A node's request for latches.</summary>
/// <param name="Stamp">Its logical time, which also identifies it among that node's claims.</param>
/// <param name="Keys">The latches. A claim without any wakes its node's <see cref="LatchStandby"/>.</param>
internal readonly record struct LatchAnnouncement(ulong Stamp, ImmutableArray<LatchKey> Keys);

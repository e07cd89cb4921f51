using KvStore.Core.Identity;

namespace KvStore.Core.Journals;

/// <summary>The names under which a projection keeps its own state, beside the keys that its handler writes.</summary>
internal static class ProjectionKeys
{
    public const string BucketPrefix = "projection-";

    public const string Prefix = "$projection/";

    /// <summary>Says which events the other keys reflect.</summary>
    public const string Position = Prefix + "position";

    /// <summary>Says in UTF-8 text why the other keys may be wrong. It stays until a rebuild or an operator deletes it.</summary>
    public const string Defect = Prefix + "defect";

    /// <summary>The failure of the last step.</summary>
    public const string Problem = Prefix + "problem";

    /// <summary>Whether a bucket has the name and the policy that a projection gives its own.</summary>
    public static bool IsProjection(BucketName name, bool isStrong) =>
        isStrong && name.Value.StartsWith(BucketPrefix, StringComparison.Ordinal);
}

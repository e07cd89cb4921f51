namespace KvStore.Core.Termination;

/// <summary>Why the StatefulSet could not be read.</summary>
internal enum ApiFailure
{
    /// <summary>The cause says nothing about the cluster, such as a timeout, a missing right or an expired token.</summary>
    Unavailable,

    /// <summary>A token that has not expired was refused, as it is after the deletion of its service account.</summary>
    TokenRefused,

    /// <summary>The StatefulSet or its namespace does not exist.</summary>
    NotFound,
}

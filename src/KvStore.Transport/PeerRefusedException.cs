using System.Security.Authentication;

namespace KvStore.Transport;

/// <summary>This system has rejected the peer. The message gives the reason, phrased to follow "refused: ".</summary>
internal sealed class PeerRefusedException(string reason, Exception? cause = null) : AuthenticationException(reason, cause);

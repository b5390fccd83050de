package server

import "context"

func (s *Server) CollectRound(ctx context.Context) { s.collectRound(ctx) }
